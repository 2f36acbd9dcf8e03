package io.pekkoraft.internal.core.group;

import io.pekkoraft.Command;
import io.pekkoraft.IndexedResult;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Notification;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.core.common.pekko.TraceContext;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.MessageBatcher;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.group.client.ClientEvent.Calls;
import io.pekkoraft.internal.core.group.client.ClientEvent.TimedPropose;
import io.pekkoraft.internal.core.group.client.ClientEvent.TimedRead;
import io.pekkoraft.internal.core.group.client.ClientSetup;
import io.pekkoraft.internal.core.group.client.RaftClientActor;
import io.pekkoraft.internal.core.group.client.SubscriptionStart;
import io.pekkoraft.protocol.RaftClientRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.SharedKillSwitch;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link RaftClientActor} behind a {@code RaftClient}, and turns its replies into futures.
 * The copies of a client with other timeouts share one handle. Thread-safe.
 */
@NullMarked
public final class ClientHandle {
  private static final AtomicLong ACTOR_COUNTER = new AtomicLong();

  private final GroupTransport peers;
  private final ActorSystem<?> system;
  private final PeerSettings settings;
  private final Supplier<Duration> startTimeLeft;
  private final Runnable disconnect;
  private final ActorRef<Object> actor;
  private final MessageBatcher<Object> calls;
  private final LocalAsk asks;
  private final Executor callbacks;
  private final SubscriptionRegistry subscriptions;
  private final RequestLimit limit;
  private final SharedKillSwitch streams = KillSwitches.shared("raft-client");
  private final AtomicBoolean isClosing = new AtomicBoolean();
  private final CompletableFuture<Done> closed = new CompletableFuture<>();

  /** The end of the time that a newly started group is given to elect its first leader. */
  private final long startDeadline;

  /** The latest deadline of a request with a timeout of its own, for which closing must wait. */
  private final AtomicLong lastDeadline;

  /** True if the last known leader runs in this actor system. This is only a hint. */
  private volatile boolean isLeaderLocal;

  /**
   * Starts a client.
   *
   * @param startTimeLeft how long requests may still wait for the group's first leader
   * @param disconnect called when the client has closed
   */
  public ClientHandle(
      GroupTransport peers,
      PeerSettings settings,
      Supplier<Duration> startTimeLeft,
      Runnable disconnect) {
    this.peers = peers;
    this.system = peers.system();
    this.settings = settings;
    this.startTimeLeft = startTimeLeft;
    this.disconnect = disconnect;
    this.asks = LocalAsk.in(system);
    this.callbacks = RaftDispatchers.clients(system);
    this.subscriptions = SubscriptionRegistry.get(system);
    this.limit =
        new RequestLimit(
            settings.limits().clientMaxPending(), "requests for group " + peers.group());
    this.actor =
        system
            .systemActorOf(
                actor(
                    peers,
                    settings,
                    startTimeLeft,
                    leader -> isLeaderLocal = peers.isLocal(leader)),
                "raft-client-" + peers.group() + "-" + ACTOR_COUNTER.incrementAndGet(),
                RaftDispatchers.PEERS)
            .unsafeUpcast();
    this.calls = new MessageBatcher<>(batch -> actor.tell(new Calls(batch)));
    this.startDeadline = asks.nanoTime() + startTimeLeft.get().toNanos();
    this.lastDeadline = new AtomicLong(asks.nanoTime());
  }

  public static Behavior<RaftClientRequest> actor(
      GroupTransport peers, PeerSettings settings, Supplier<Duration> startTimeLeft) {
    return actor(peers, settings, startTimeLeft, _ -> {});
  }

  private static Behavior<RaftClientRequest> actor(
      GroupTransport peers,
      PeerSettings settings,
      Supplier<Duration> startTimeLeft,
      Consumer<PeerId> onLeader) {
    return Behaviors.setup(_ ->
        RaftClientActor.create(
            new ClientSetup(
                peers.group(),
                peers::all,
                settings,
                peers.forActor(),
                LocalAsk.in(peers.system())::nanoTime,
                new SplittableRandom(ThreadLocalRandom.current().nextLong())),
            startTimeLeft.get(),
            onLeader));
  }

  public Behavior<RaftClientRequest> newActor() {
    return actor(peers, settings, startTimeLeft);
  }

  public long nanoTime() {
    return asks.nanoTime();
  }

  public <R> CompletionStage<R> propose(Command<R> command, Optional<Duration> timeout) {
    return withinLimit(() -> {
      var serialized = peers.serialize(command, isLeaderLocal);
      return timeout.isPresent() && subscriptions.holdsCommands(peers.group())
          ? proposeWhenOpen(serialized, timeout.get())
          : subscriptions.whenOpen(peers.group(), () -> sendCommand(serialized, timeout));
    });
  }

  /** Counts the wait for earlier subscriptions against the command's own timeout. */
  private <R> CompletionStage<R> proposeWhenOpen(Command<R> command, Duration timeout) {
    var deadline = asks.deadlineAfter(timeout).nanos();
    var result = new CompletableFuture<R>();
    var turn =
        asks.<Done>expect(
            timeout,
            Runnable::run,
            (_, timedOut) -> {
              if (timedOut == null) {
                var left = Duration.ofMillis(timeUntil(deadline).toMillis() + 1);
                sendCommand(command, Optional.of(left)).whenComplete(LocalAsk.completing(result));
              } else {
                runWhenOpen(limit::release); // The queue keeps the command in memory until then.
                callbacks.execute(() -> result.completeExceptionally(notSent(timeout)));
              }
            });
    runWhenOpen(() -> turn.accept(Done.done(), null));
    return result;
  }

  private void runWhenOpen(Runnable task) {
    subscriptions.whenOpen(
        peers.group(),
        () -> {
          task.run();
          return CompletableFuture.completedStage(Done.done());
        });
  }

  private NotLeader notSent(Duration timeout) {
    return new NotLeader(
        "Group "
            + peers.group()
            + " did not open an earlier subscription within "
            + timeout.toMillis()
            + " ms, so the command was not sent. It had no effect, and you can repeat it. "
            + peers.closedReason().orElse(""),
        Optional.empty());
  }

  private <R> CompletionStage<R> sendCommand(Command<R> command, Optional<Duration> timeout) {
    return this.<R, R>send(
        replyTo -> new TimedPropose(new RaftClientRequest.Propose<>(command, replyTo), timeout),
        timeout,
        Function.identity());
  }

  public <R, A> CompletionStage<A> read(
      Query<R> query,
      ReadConsistency consistency,
      Optional<Duration> timeout,
      Function<IndexedResult<R>, A> answer) {
    return withinLimit(() ->
        send(replyTo -> new TimedRead<>(query, consistency, timeout, replyTo), timeout, answer));
  }

  private <A> CompletionStage<A> withinLimit(Supplier<CompletionStage<A>> request) {
    if (isClosing.get() || system.whenTerminated().isCompleted()) {
      return CompletableFuture.failedFuture(RaftClientActor.clientClosedError(peers.group()));
    }
    return limit.tryAcquire() ? request.get() : CompletableFuture.failedFuture(limit.refusal());
  }

  private <R, A> CompletionStage<A> send(
      Function<ActorRef<StatusReply<R>>, Object> request,
      Optional<Duration> timeout,
      Function<R, A> answer) {
    // Wait longer than the actor does, so that its more precise error arrives first.
    var deadline = asks.deadlineAfter(withMargin(timeout.orElseGet(this::configuredTimeout)));
    if (timeout.isPresent()) {
      lastDeadline.accumulateAndGet(deadline.nanos(), (a, b) -> a - b < 0 ? b : a);
    }
    var result = new CompletableFuture<A>();
    BiConsumer<@Nullable StatusReply<R>, @Nullable Throwable> onReply =
        (reply, failure) -> {
          limit.release();
          if (reply != null && reply.isSuccess()) {
            result.complete(answer.apply(reply.getValue()));
          } else {
            result.completeExceptionally(
                reply != null ? reply.getError() : noReply(failure, deadline.timeout()));
          }
        };
    asks.<Object, StatusReply<R>>ask(
        actor, calls::tell, request, deadline, callbacks, traced(onReply));
    return result;
  }

  @SuppressWarnings("NullAway") // TraceContext passes null arguments on.
  private static <R> BiConsumer<@Nullable R, @Nullable Throwable> traced(
      BiConsumer<@Nullable R, @Nullable Throwable> callback) {
    return TraceContext.wrap(callback);
  }

  private Duration configuredTimeout() {
    return settings.client().timeout().plus(timeUntil(startDeadline));
  }

  private Duration timeUntil(long deadline) {
    return Duration.ofNanos(Math.max(0, deadline - asks.nanoTime()));
  }

  private Duration withMargin(Duration timeout) {
    return timeout.plus(settings.client().resendAfter());
  }

  private Throwable noReply(@Nullable Throwable failure, Duration timeout) {
    return failure != null && !(failure instanceof TimeoutException)
        ? failure
        : new OutcomeUnknown(
            "The client of group "
                + peers.group()
                + " did not answer within "
                + timeout.toMillis()
                + " ms: it has stopped, or this process is overloaded. A command may have taken"
                + " effect.");
  }

  public <T> Source<Notification<T>, CompletionStage<LogIndex>> subscribe(
      Class<T> type, Optional<LogIndex> after, UnaryOperator<SubscriptionStart> options) {
    Supplier<SubscriptionStart> start =
        () ->
            options
                .apply(SubscriptionStart.of(after, Optional.empty(), settings))
                .withTimeout(startTimeLeft.get()::plus);
    return Source.fromGraph(new NotificationSource<>(peers, settings, type, start))
        .via(streams.flow());
  }

  public CompletionStage<Done> close() {
    if (isClosing.compareAndSet(false, true)) {
      streams.abort(RaftClientActor.clientClosedError(peers.group()));
      // Commands may be queued behind a subscription that is being opened, and must go first.
      subscriptions
          .whenOpen(peers.group(), this::closeActor)
          .whenComplete((_, _) -> {
            disconnect.run();
            closed.complete(Done.done());
          });
    }
    return closed;
  }

  private CompletionStage<Done> closeActor() {
    var forRequests = withMargin(configuredTimeout()).plus(timeUntil(lastDeadline.get()));
    var forSession = withMargin(settings.client().timeout());
    var stopped = new CompletableFuture<Done>();
    // Use the batcher, because a message that is sent directly could overtake the last requests.
    asks.<Object, Done>ask(
        actor,
        calls::tell,
        RaftClientRequest.Close::new,
        asks.deadlineAfter(forRequests.plus(forSession)),
        callbacks,
        traced(LocalAsk.completing(stopped)));
    return stopped;
  }
}
