package io.pekkoraft.internal.core.group;

import io.pekkoraft.Command;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.group.client.PeerTransport;
import io.pekkoraft.internal.core.transport.outside.Dialer;
import io.pekkoraft.internal.core.transport.outside.Endpoint;
import io.pekkoraft.internal.core.transport.outside.GroupConnections;
import io.pekkoraft.internal.core.transport.outside.OutsideRequests;
import io.pekkoraft.internal.core.transport.tcp.ClientDialer;
import io.pekkoraft.internal.core.transport.tcp.TcpSettings;
import io.pekkoraft.protocol.ClientMessage.Request;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.SerializationExtension;
import org.jspecify.annotations.NullMarked;

/** Sends the requests of an outside client to individual peers of a group. Thread-safe. */
@NullMarked
public final class OutsidePeers implements GroupTransport {
  private final ActorSystem<?> system;
  private final String group;
  private final GroupConnections connections;
  private final OutsideRequests requests;
  private final Cancellable ticks;

  public OutsidePeers(
      ActorSystem<?> system, String group, List<Endpoint> seeds, Dialer dialer, int maxFrameBytes) {
    var serialization = SerializationExtension.get(system);
    this.system = system;
    this.group = group;
    this.connections = new GroupConnections(group, seeds, dialer, serialization, maxFrameBytes);
    this.requests = new OutsideRequests(connections, serialization);
    connections.tick();
    this.ticks =
        system
            .scheduler()
            .scheduleWithFixedDelay(
                GroupConnections.TICK,
                GroupConnections.TICK,
                connections::tick,
                RaftDispatchers.timers(system));
  }

  /**
   * Starts to connect to a group over TCP.
   *
   * @throws IllegalArgumentException if the name, an address or a TLS file is invalid
   */
  public static OutsidePeers connect(ActorSystem<?> system, String group, List<String> addresses) {
    PeerFactory.GROUP_NAME.require(group);
    if (addresses.isEmpty()) {
      throw new IllegalArgumentException("addresses must name at least one node.");
    }
    var seeds = addresses.stream().map(Endpoint::parse).distinct().toList();
    // The settings come first, because they report a missing Netty dependency.
    var maxFrameBytes = TcpSettings.of(system.settings().config()).maxFrameBytes();
    return new OutsidePeers(system, group, seeds, new ClientDialer(system), maxFrameBytes);
  }

  @Override
  @SuppressWarnings("unchecked") // A peer answers a request with the request's reply type.
  public <A> boolean ask(
      PeerId to,
      Function<ActorRef<StatusReply<A>>, Request<A>> request,
      Duration timeout,
      Consumer<StatusReply<A>> onReply) {
    return requests.ask(
        to,
        request.apply(system.ignoreRef()),
        timeout,
        reply -> onReply.accept((StatusReply<A>) reply));
  }

  @Override
  public <R> Command<R> serialize(Command<R> command, boolean isLeaderLocal) {
    return requests.serialize(command);
  }

  @Override
  public ActorSystem<?> system() {
    return system;
  }

  @Override
  public String group() {
    return group;
  }

  @Override
  public List<PeerId> all() {
    return connections.peers();
  }

  @Override
  public PeerTransport forActor() {
    return this;
  }

  @Override
  public Optional<String> whyUnreachable(PeerId peer) {
    return connections.whyUnreachable(peer);
  }

  @Override
  public Optional<String> closedReason() {
    return connections.whyNoPeer();
  }

  public void close() {
    ticks.cancel();
    connections.close();
  }
}
