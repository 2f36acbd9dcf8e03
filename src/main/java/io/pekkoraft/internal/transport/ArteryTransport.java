package io.pekkoraft.internal.transport;

import com.typesafe.config.Config;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.Dropped;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Sends messages to other nodes over Artery, Pekko's remoting. On each node, a system actor called
 * the endpoint receives them. An endpoint is addressed by its path without the actor's uid, so that
 * a restarted node is reached under the same address.
 *
 * <p>Large messages go to a second endpoint, whose path is listed in {@code
 * pekko.remote.artery.large-message-destinations}. That endpoint has a separate stream with larger
 * frames, so that heartbeats do not wait behind large messages.
 */
public final class ArteryTransport implements NodeTransport {
  public static final String ENDPOINT = "raft-transport";
  static final String LARGE_ENDPOINT = "raft-transport-large";

  private static final String ACTOR_REF_COMPRESSION_KEY =
      "pekko.remote.artery.advanced.compression.actor-refs.max";

  private final ExtendedActorSystem system;
  private final String self;
  private final long uid;
  private final FrameLimits frameLimits;
  private final SendQueueLimits sendQueueLimits;
  private final ConcurrentMap<Address, NodeEndpoints> endpoints = new ConcurrentHashMap<>();

  private record NodeEndpoints(ActorRef ordinary, ActorRef large) {}

  public ArteryTransport(ExtendedActorSystem system, Address self, long uid) {
    this.system = system;
    this.self = self.toString();
    this.uid = uid;
    this.frameLimits = FrameLimits.ofArtery(system.settings().config());
    this.sendQueueLimits = SendQueueLimits.of(system.settings().config());
  }

  /**
   * Checks that Artery's compression of actor references, which replaces actor paths with numbers,
   * is off. If Artery assigns a number to an endpoint that has not started yet, messages with this
   * number are lost until the node is restarted.
   *
   * @throws IllegalArgumentException when {@code config} enables the compression
   */
  static void requireNoCompression(Config config) {
    var max = config.getString(ACTOR_REF_COMPRESSION_KEY);
    if (!max.equals("off") && !max.equals("false")) {
      throw new IllegalArgumentException(
          ACTOR_REF_COMPRESSION_KEY
              + " = "
              + max
              + ": after a restart, a node could lose the messages of other nodes until it is"
              + " restarted again. Set it to off, as include \"pekko-raft-artery\" does.");
    }
  }

  @Override
  public SendQueueLimits sendQueueLimits() {
    return sendQueueLimits;
  }

  @Override
  public String self() {
    return self;
  }

  @Override
  public long uid() {
    return uid;
  }

  @Override
  public FrameLimits frameLimits() {
    return frameLimits;
  }

  @Override
  public void send(Address node, NodeMessage message, int bytes) {
    var to = endpoints.computeIfAbsent(node, this::resolve);
    var endpoint = isLarge(bytes) ? to.large() : to.ordinary();
    endpoint.tell(message, ActorRef.noSender());
  }

  /** Always true, because Artery connects on demand. */
  @Override
  public boolean isReady(Address node) {
    return true;
  }

  /** Does nothing, because Artery reconnects by itself. */
  @Override
  public void reconnect(Address node) {}

  @Override
  public void start(Listener listener) {
    requireNoCompression(system.settings().config());
    var typed = Adapter.toTyped(system);
    spawnEndpoint(typed, ENDPOINT, listener);
    spawnEndpoint(typed, LARGE_ENDPOINT, listener);
    reportDroppedMessages(typed, listener);
  }

  private static void spawnEndpoint(ActorSystem<?> system, String name, Listener listener) {
    var endpoint =
        Behaviors.receiveMessage(
            message -> {
              listener.received(message);
              return Behaviors.same();
            });
    system.systemActorOf(
        Behaviors.supervise(endpoint).onFailure(Throwable.class, SupervisorStrategy.restart()),
        name,
        RaftDispatchers.PEERS);
  }

  /**
   * Reports the messages that Artery drops because a send queue is full. Artery publishes them on
   * the event stream.
   */
  private static void reportDroppedMessages(ActorSystem<?> system, Listener listener) {
    var subscriber =
        Behaviors.<Dropped>receiveMessage(
            dropped -> {
              if (dropped.message() instanceof NodeMessage message) {
                listener.notSent(dropped.recipient().path().address(), message);
              }
              return Behaviors.same();
            });
    system
        .eventStream()
        .tell(
            new EventStream.Subscribe<>(
                Dropped.class,
                system.systemActorOf(subscriber, "raft-send-queues", RaftDispatchers.PEERS)));
  }

  private NodeEndpoints resolve(Address node) {
    return new NodeEndpoints(resolve(node, ENDPOINT), resolve(node, LARGE_ENDPOINT));
  }

  private ActorRef resolve(Address node, String name) {
    return system.provider().resolveActorRef(node + "/system/" + name);
  }
}
