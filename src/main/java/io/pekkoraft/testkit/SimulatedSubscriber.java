package io.pekkoraft.testkit;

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
 * A simulated process that subscribes to the group's notifications with the production code behind
 * {@link io.pekkoraft.javadsl.RaftGroup#subscribe}. The run fails if it misses a value without an
 * error, gets one twice or out of order, or has not got all values by the end of the run.
 *
 * @param <T> the type of the values that it selects
 */
public final class SimulatedSubscriber<T> {
  private final SimulatedClient.Shared shared;
  private final NotificationOracle oracle;
  private final Class<T> type;
  private final Node node;
  private final CommandCodec codec;
  private final ActorSystem<SubscriberActor.Message> actor;
  private final List<Notification<T>> notifications = new ArrayList<>();
  private final Set<PeerId> unreachable = new TreeSet<>();

  /** The index through which it has all values; empty until one from now on has started. */
  private Optional<LogIndex> position;

  private Optional<RaftException> failure = Optional.empty();
  private boolean isPaused;
  private boolean isFetching;

  SimulatedSubscriber(
      PeerId name,
      SimulatedClient.Shared shared,
      Supplier<List<PeerId>> peers,
      Class<T> type,
      Optional<LogIndex> after) {
    this.shared = shared;
    this.oracle = shared.oracles().notifications();
    this.type = type;
    this.position = after;
    this.node = new Node(shared.world(), name, 1, null);
    var settings = shared.settings();
    var setup =
        new ClientSetup(
            PeerProcesses.GROUP,
            peers,
            settings,
            new Transport(),
            node::nanoTime,
            shared.world().random());
    var start = SubscriptionStart.of(after, Optional.empty(), settings);
    var listener = new Listener(oracle.lastPublished());
    this.actor =
        shared
            .processes()
            .boot(
                node,
                staysAlive(
                    SubscriberActor.create(setup, start, listener, /* isTimeManual= */ false)));
    this.codec = new PekkoCommandCodec(SerializationExtension.get(actor));
    shared.record(name, "subscribes " + after.map(index -> "after " + index).orElse("from now on"));
    resume();
  }

  /** A guardian that forwards its messages, so that the actor system outlives the subscription. */
  private static <M> Behavior<M> staysAlive(Behavior<M> behavior) {
    return Behaviors.setup(
        context -> {
          var child = context.spawn(behavior, "subscriber");
          return Behaviors.receiveMessage(
              message -> {
                child.tell(message);
                return Behaviors.same();
              });
        });
  }

  /** The notifications so far, in the order of their arrival. */
  public List<Notification<T>> notifications() {
    return List.copyOf(notifications);
  }

  /** The values of all {@link #notifications}. */
  public List<T> values() {
    return notifications.stream().flatMap(each -> each.values().stream()).toList();
  }

  /**
   * The index through which the subscriber has all values, after which another one can resume. It
   * is empty until a subscription from now on has found the group's current index.
   */
  public Optional<LogIndex> position() {
    return position;
  }

  /** The error with which the subscription has failed; empty if it has not. */
  public Optional<RaftException> failure() {
    return failure;
  }

  /** Stops asking for values, like a stream without demand. One more page may still arrive. */
  public void pause() {
    isPaused = true;
  }

  /** Ends {@link #pause}. */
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

  /** Drops all messages between the subscriber and this peer, until {@link #reconnect}. */
  public void disconnect(PeerId peer) {
    unreachable.add(peer);
  }

  /** Ends {@link #disconnect} for all peers. */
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

  /** Whether it has all values that were published so far, has failed, or has crashed. */
  boolean isSettled() {
    return !node.isAlive()
        || failure.isPresent()
        || position.filter(index -> index.isAtLeast(oracle.lastPublished())).isPresent();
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
        oracle.received(node.peer(), position.orElseThrow(), published, codec);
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
      return true; // Over a network, the subscriber can't tell whether the peer runs.
    }

    private void deliver(PeerId to, ClientMessage message) {
      var processes = shared.processes();
      processes
          .reachable(to)
          .ifPresent(
              peer -> shared.world().runAs(peer, () -> processes.reference(peer).tell(message)));
    }

    /** Carries a message in either direction between the subscriber and {@code peer}. */
    private void carry(PeerId peer, PeerId from, PeerId to, Runnable delivery) {
      if (!unreachable.contains(peer)) {
        shared.network().carry(from, to, delivery);
      }
    }
  }
}
