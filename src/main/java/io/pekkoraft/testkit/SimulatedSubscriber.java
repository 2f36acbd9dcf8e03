package io.pekkoraft.testkit;

import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Notification;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.internal.core.group.client.ClientSetup;
import io.pekkoraft.internal.core.group.client.PeerTransport;
import io.pekkoraft.internal.core.group.client.SubscriberActor;
import io.pekkoraft.internal.core.group.client.SubscriptionStart;
import io.pekkoraft.internal.core.raft.rules.apply.CommandCodec;
import io.pekkoraft.internal.core.raft.rules.apply.SerializedNotification;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import io.pekkoraft.protocol.ClientMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.SerializationExtension;

/**
 * A simulated process that subscribes to the values that the group's command handler publishes,
 * using the production code behind {@link io.pekkoraft.javadsl.RaftGroup#subscribe}. The values of
 * one command form a <em>notification</em>. Create a subscriber with {@code Cluster.subscribe}.
 *
 * <p>The simulation fails if the subscriber misses a value without receiving an error, or receives
 * a value twice or out of order. After the test, a subscriber that has neither failed nor crashed
 * must catch up with the values published so far, unless the group has permanently lost its quorum.
 * Only the test's thread may use this class.
 *
 * @param <T> the type of the values that the subscriber keeps. Values of other types are left out
 */
public final class SimulatedSubscriber<T> {
  private final SimulatedClient.Shared shared;
  private final NotificationOracle oracle;
  private final Class<T> type;
  private final Keys keys;
  private final Node node;
  private final CommandCodec codec;
  private final ActorSystem<SubscriberActor.Message> actor;
  private final List<Notification<T>> notifications = new ArrayList<>();
  private final Set<PeerId> unreachable = new TreeSet<>();

  /**
   * The log index up to which the subscriber has received all values. For a subscription without a
   * start index, the value is empty until the subscription has opened.
   */
  private Optional<LogIndex> position;

  private Optional<RaftException> failure = Optional.empty();
  private boolean isPaused;
  private boolean isFetching;

  SimulatedSubscriber(
      PeerId name,
      SimulatedClient.Shared shared,
      Supplier<List<PeerId>> peers,
      Class<T> type,
      Keys keys,
      Optional<LogIndex> after,
      Optional<ClientRoute> route) {
    this.shared = shared;
    this.oracle = shared.oracles().notifications();
    this.type = type;
    this.keys = keys;
    this.position = after;
    this.node = new Node(shared.world(), name, 1, null);
    var settings = shared.settings();
    var random = shared.world().random();
    var start = SubscriptionStart.of(after, Optional.empty(), settings).withKeys(keys);
    var listener = new Listener(oracle.lastPublished());
    Behavior<SubscriberActor.Message> subscriber =
        Behaviors.setup(context -> {
          var routed = route.map(it -> it.connect(node, context.getSystem()));
          var setup =
              new ClientSetup(
                  PeerProcesses.GROUP,
                  routed.isPresent() ? routed.get()::all : peers,
                  settings,
                  routed.isPresent() ? routed.get() : new Transport(),
                  node::nanoTime,
                  random);
          return SubscriberActor.create(setup, start, listener, /* isTimeManual= */ false);
        });
    this.actor = shared.processes().boot(node, staysAlive(subscriber));
    this.codec = new PekkoCommandCodec(SerializationExtension.get(actor));
    shared.record(name, "subscribes " + after.map(index -> "after " + index).orElse("from now on"));
    resume();
  }

  /**
   * Returns a guardian that spawns {@code behavior} as a child and forwards all messages to it, so
   * that the actor system keeps running after the subscription has stopped.
   */
  private static <M> Behavior<M> staysAlive(Behavior<M> behavior) {
    return Behaviors.setup(context -> {
      var child = context.spawn(behavior, "subscriber");
      return Behaviors.receive((unused, message) -> {
        child.tell(message);
        return Behaviors.same();
      });
    });
  }

  /**
   * Returns the notifications that the subscriber has received so far, in the order of their
   * arrival.
   */
  public List<Notification<T>> notifications() {
    return List.copyOf(notifications);
  }

  /** Returns the values of all {@link #notifications}, in the order of their arrival. */
  public List<T> values() {
    return notifications.stream().flatMap(each -> each.values().stream()).toList();
  }

  /**
   * Returns the log index up to which the subscriber has received all values. Another subscriber
   * can resume after this index. For a subscription without a start index, the result is empty
   * until the subscription has determined the group's current index.
   */
  public Optional<LogIndex> position() {
    return position;
  }

  /** Returns the error with which the subscription has failed, or empty if it has not failed. */
  public Optional<RaftException> failure() {
    return failure;
  }

  /**
   * Stops requesting values until {@link #resume} is called, like a stream without demand. One more
   * batch of notifications, which was already requested, may still arrive.
   */
  public void pause() {
    isPaused = true;
  }

  /** Starts requesting values again after {@link #pause}. */
  public void resume() {
    isPaused = false;
    run(this::fetch);
  }

  private void run(Runnable body) {
    if (node.isAlive()) {
      shared.world().runAs(node, body);
    }
  }

  private void fetch() {
    if (!isPaused && !isFetching) {
      isFetching = true;
      actor.tell(SubscriberActor.Message.FETCH);
    }
  }

  /**
   * Drops all messages that the subscriber and the given peer send to each other from now on, until
   * {@link #reconnect} is called.
   */
  public void disconnect(PeerId peer) {
    unreachable.add(peer);
  }

  /** Restores the connections to all peers after {@link #disconnect}. */
  public void reconnect() {
    unreachable.clear();
  }

  /** Kills the subscriber's process. */
  public void crash() {
    if (node.isAlive()) {
      shared.record(node.peer(), "crashes");
      node.kill();
    }
  }

  /**
   * Returns true if the subscriber's {@link #position} has reached the last value of its keys that
   * was published so far, or if the subscriber has failed or crashed.
   */
  boolean isSettled() {
    return !node.isAlive()
        || failure.isPresent()
        || position.filter(index -> !oracle.hasValuesAfter(index, keys)).isPresent();
  }

  private final class Listener implements SubscriberActor.Listener {
    private final LogIndex publishedBeforeStart;

    private Listener(LogIndex publishedBeforeStart) {
      this.publishedBeforeStart = publishedBeforeStart;
    }

    @Override
    public void opened(LogIndex after) {
      if (position.isEmpty()) {
        oracle.opened(node.peer(), after, publishedBeforeStart);
        position = Optional.of(after);
      }
    }

    @Override
    public void received(List<SerializedNotification> page) {
      for (var published : page) {
        oracle.received(node.peer(), keys, position.orElseThrow(), published, codec);
        position = Optional.of(published.index());
        published.decode(type, codec).ifPresent(notifications::add);
      }
      shared.record(node.peer(), "has the notifications through " + position.orElseThrow());
      isFetching = false;
      fetch();
    }

    @Override
    public void ended(Optional<RaftException> reason) {
      failure = reason;
      shared.record(node.peer(), "has ended: " + reason);
      reason.ifPresentOrElse(
          error -> oracle.failed(node.peer(), position.orElse(LogIndex.ZERO), error),
          () -> shared.world().fail(new AssertionError(node + " has stopped without an error")));
    }
  }

  private final class Transport implements PeerTransport {
    @Override
    public <A> boolean ask(
        PeerId to,
        Function<ActorRef<StatusReply<A>>, ClientMessage.Request<A>> request,
        Duration timeout,
        Consumer<StatusReply<A>> onReply) {
      ActorRef<StatusReply<A>> replyTo =
          StubActorRef.of(
              node, reply -> carry(to, to, node.peer(), () -> run(() -> onReply.accept(reply))));
      var message = request.apply(replyTo);
      carry(to, node.peer(), to, () -> deliver(to, message));
      // Always report the request as sent, because over a network the subscriber cannot tell
      // whether the peer is running.
      return true;
    }

    private void deliver(PeerId to, ClientMessage message) {
      var processes = shared.processes();
      processes
          .reachable(to)
          .ifPresent(
              peer -> shared.world().runAs(peer, () -> processes.reference(peer).tell(message)));
    }

    /**
     * Sends a message in either direction between the subscriber and {@code peer}, unless the
     * subscriber is disconnected from that peer.
     */
    private void carry(PeerId peer, PeerId from, PeerId to, Runnable delivery) {
      if (!unreachable.contains(peer)) {
        shared.network().carry(from, to, delivery);
      }
    }
  }
}
