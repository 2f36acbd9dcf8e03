package io.pekkoraft.lock;

import io.pekkoraft.Command;
import io.pekkoraft.RaftException;
import io.pekkoraft.lock.CommandSender.Urgency;
import io.pekkoraft.lock.LockException.Reason;
import io.pekkoraft.lock.LockProtocol.Acquire;
import io.pekkoraft.lock.LockProtocol.Release;
import io.pekkoraft.lock.LockProtocol.Renew;
import io.pekkoraft.lock.LockProtocol.Report;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;

/**
 * The client-side actor that acquires, renews and releases a lock for one caller. {@link
 * LockClient} spawns one such actor for each <em>claim</em>, which is one caller's request for a
 * lock. The Raft group that stores the locks removes a claim that is not renewed within its time to
 * live.
 *
 * <p>The actor {@linkplain #waiting waits} for the lock, {@linkplain #holding holds} it, and
 * finally {@linkplain #releasing releases} it. A waiting claim is renewed just like a claim that
 * holds the lock. A waiter normally learns of its grant from a notification, which the group
 * publishes to its subscribers when it grants the lock. If the notification is lost, the reply to
 * the next renewal reports the grant.
 *
 * <p>The {@link CommandSender} passes commands to a {@code RaftClient}, which retries them across
 * elections. Both preserve the order of a claim's commands. An {@code Acquire} therefore never
 * takes effect after the {@code Release} that cancels it.
 */
final class Claimant {
  private static final Duration RETRY_DELAY = Duration.ofMillis(100);

  /**
   * The dependencies that all claims of one lock client share.
   *
   * @param clock the monotonic clock, in nanoseconds
   * @param callbacks the executor that completes the application's futures, whose callbacks may
   *     block
   * @param losses the executor that completes {@link HeldLock#lost}. It adds threads as needed, so
   *     that a callback that blocks does not delay the report of another lost lock
   * @param clientTimeout how long the command of a {@link Locks#tryAcquire} call may wait to be
   *     sent in the queue of the {@link CommandSender}
   */
  record Environment(
      ActorRef<CommandSender.Message> sender,
      LongSupplier clock,
      Executor callbacks,
      Executor losses,
      Duration clientTimeout) {}

  /**
   * One request of the application for a lock.
   *
   * @param mayWait true if the caller joins the lock's queue when the lock is not free
   * @param timeout the maximum time to wait for the lock, or empty for no limit
   * @param result completed with the lock, or with an empty value if the lock is busy and {@code
   *     mayWait} is false. If the application cancels this future, the claim is withdrawn
   */
  record Request(
      String lock,
      TimeToLive timeToLive,
      boolean mayWait,
      Optional<Duration> timeout,
      CompletableFuture<Optional<HeldLock>> result) {}

  sealed interface Message extends DeadLetterSuppression {}

  record Notified(Report report) implements Message {}

  enum Signal implements Message {
    /**
     * A notification of the grant may have been missed, so a waiting claim must ask the group for
     * its status again.
     */
    REFRESH,
    /** The node is shutting down, so the claim must be withdrawn if it has to wait for its lock. */
    LEAVE_QUEUE,
    CLOSE,
    RELEASE,
    /** The holder must stop renewing the lock, and let it expire instead of releasing it. */
    ABANDON,
    /** A renewal or a retry is due. */
    SEND,
    /**
     * For a waiter, the caller's timeout has expired. For a holder, the period in which it may rely
     * on the lock has elapsed without a confirmed renewal.
     */
    DEADLINE,
    /**
     * The timeout of a {@link Locks#tryAcquire} call ({@code pekko-raft.client.timeout}) has
     * elapsed. If the claim is still waiting, its command must be dropped unless the {@link
     * CommandSender} has already sent it.
     */
    NO_REPLY,
    /**
     * The group has not confirmed the release within the time to live. The actor stops retrying,
     * because the claim is no longer renewed and expires anyway.
     */
    GIVE_UP
  }

  private record Answered(Report reply, long sentAt) implements Message {}

  private record Failed(Throwable cause) implements Message {}

  private record Released(@Nullable Throwable failure) implements Message {}

  private final ActorContext<Message> context;
  private final TimerScheduler<Message> timers;
  private final Environment environment;
  private final String id;
  private final Request request;
  private final LongConsumer waitsSince;
  private final CompletableFuture<Done> ended = new CompletableFuture<>();
  private KnownClaim known;
  private boolean awaitsReply;
  private boolean isStopping;
  private boolean leavesQueue;

  /**
   * The highest log index that this claim had seen when it queued its latest {@code Acquire} or
   * {@code Renew} command. The reply must have a higher index; see {@link #isFromNewGroup}.
   */
  private long indexBeforeSend;

  private Claimant(
      ActorContext<Message> context,
      TimerScheduler<Message> timers,
      Environment environment,
      String id,
      Request request,
      LongConsumer waitsSince) {
    this.context = context;
    this.timers = timers;
    this.environment = environment;
    this.id = id;
    this.request = request;
    this.waitsSince = waitsSince;
    this.known = KnownClaim.initial(id, request.timeToLive(), now());
  }

  /**
   * Creates the actor for one claim.
   *
   * @param id the id of the claim, which is unique among all locks and clients
   * @param waitsSince called with each log index at which the claim is known to be waiting, so that
   *     the {@link LockClient} can subscribe to the grants after that index
   */
  static Behavior<Message> create(
      Environment environment, String id, Request request, LongConsumer waitsSince) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(
            timers -> new Claimant(context, timers, environment, id, request, waitsSince).start()));
  }

  private Behavior<Message> start() {
    context.setLoggerName(Claimant.class);
    var self = context.getSelf();
    request
        .result()
        .whenComplete((lock, cancelled) -> {
          if (cancelled != null) {
            self.tell(Signal.RELEASE);
          }
        });
    request.timeout().ifPresent(timeout -> timers.startSingleTimer(Signal.DEADLINE, timeout));
    if (!request.mayWait()) {
      timers.startSingleTimer(Signal.NO_REPLY, environment.clientTimeout());
    }
    send(acquire(), Urgency.NEW_CLAIM, now());
    return waiting();
  }

  private Behavior<Message> waiting() {
    return Behaviors.receive(Message.class)
        .onMessageEquals(Signal.SEND, this::sendAcquire)
        .onMessageEquals(Signal.REFRESH, this::sendAcquire)
        .onMessage(Answered.class, this::onAnswerToWaiter)
        .onMessage(Notified.class, this::onNotified)
        .onMessage(Failed.class, failed -> onAcquireFailed(failed.cause()))
        .onMessageEquals(Signal.DEADLINE, () -> withdraw(error(Reason.TIMED_OUT)))
        .onMessageEquals(Signal.NO_REPLY, () -> tellSender(new CommandSender.Drop(id)))
        .onMessageEquals(Signal.LEAVE_QUEUE, this::onLeaveQueue)
        .onMessageEquals(Signal.CLOSE, () -> withdraw(error(Reason.CLOSED)))
        .onMessageEquals(Signal.RELEASE, this::releasing)
        .build();
  }

  /**
   * Sends an {@code Acquire} command for a waiting claim. The command renews the claim, or requests
   * the lock again if the claim has expired.
   */
  private Behavior<Message> sendAcquire() {
    return send(acquire(), Urgency.WAITER, known.validUntil());
  }

  private Acquire acquire() {
    return new Acquire(request.lock(), id, timeToLive(), request.mayWait());
  }

  /**
   * Withdraws a waiting claim because the node is shutting down. Free locks can still be acquired
   * at this stage of the shutdown. A claim that has not yet received a reply therefore continues
   * until the reply shows whether it would have to wait.
   */
  private Behavior<Message> onLeaveQueue() {
    leavesQueue = true;
    return known.latest().index() > 0 ? withdraw(error(Reason.CLOSED)) : Behaviors.same();
  }

  private Behavior<Message> onAnswerToWaiter(Answered answered) {
    if (isFromNewGroup(answered)) {
      return withdraw(error(Reason.REVOKED));
    }
    note(answered);
    return switch (known.latest().status()) {
      case HOLDS -> holdIfFresh();
      case WAITS, ENDED -> {
        if (leavesQueue) {
          yield withdraw(error(Reason.CLOSED));
        }
        waitsSince.accept(known.latest().index());
        yield Behaviors.same();
      }
      case BUSY -> stopAfter(() -> request.result().complete(Optional.empty()));
      case QUEUE_FULL ->
          stopAfter(() -> request.result().completeExceptionally(error(Reason.QUEUE_FULL)));
    };
  }

  private Behavior<Message> onNotified(Notified notified) {
    known = known.notified(notified.report());
    return holdIfFresh();
  }

  private Behavior<Message> onAcquireFailed(Throwable cause) {
    var isPermanent =
        cause instanceof RaftException.CommandRefused
            || cause instanceof RaftException.CommandFailed;
    return isPermanent || leavesQueue || !request.mayWait() ? withdraw(cause) : retry(cause);
  }

  private Behavior<Message> withdraw(Throwable cause) {
    // Send the Release before failing the caller's future, so that the Release precedes the
    // caller's next Acquire.
    var next = releasing();
    environment.callbacks().execute(() -> request.result().completeExceptionally(cause));
    return next;
  }

  private Behavior<Message> holdIfFresh() {
    if (!known.isFreshGrant(now())) {
      return Behaviors.same();
    }
    var self = context.getSelf();
    var lock =
        new HeldLock(
            request.lock(),
            known.latest().token(),
            known.validUntil(),
            environment.clock(),
            signal -> {
              self.tell(signal);
              return ended.minimalCompletionStage();
            });
    startTimer(Signal.DEADLINE, known.validUntil());
    if (awaitsReply) {
      tellSender(new CommandSender.Promote(id));
    }
    environment.callbacks().execute(() -> request.result().complete(Optional.of(lock)));
    return holding(lock);
  }

  private Behavior<Message> holding(HeldLock lock) {
    return Behaviors.receive(Message.class)
        .onMessageEquals(Signal.SEND, this::sendRenewal)
        .onMessage(Answered.class, answered -> onAnswerToHolder(lock, answered))
        .onMessage(Failed.class, failed -> retry(failed.cause()))
        .onMessageEquals(Signal.DEADLINE, () -> lose(lock, Reason.NOT_RENEWED))
        .onMessageEquals(Signal.CLOSE, () -> awaitingEndOfJob(lock))
        .onMessageEquals(Signal.RELEASE, this::releasing)
        .onMessageEquals(Signal.ABANDON, () -> lose(lock, Reason.ABANDONED))
        .onAnyMessage(lateNotification -> Behaviors.same())
        .onSignal(PostStop.class, signal -> lose(lock, Reason.CLOSED))
        .build();
  }

  private Behavior<Message> sendRenewal() {
    return send(new Renew(request.lock(), id, timeToLive()), Urgency.HOLDER, known.validUntil());
  }

  private Behavior<Message> onAnswerToHolder(HeldLock lock, Answered answered) {
    note(answered);
    if (isFromNewGroup(answered) || known.latest().token() != lock.token()) {
      return lose(lock, lock.isHeld() ? Reason.REVOKED : Reason.NOT_RENEWED);
    }
    if (lock.extendUntil(known.validUntil())) {
      startTimer(Signal.DEADLINE, known.validUntil());
    }
    return Behaviors.same();
  }

  /**
   * Returns true if the log index of a reply is not higher than an index that the claim had seen
   * before it sent the command. This means that the log has gone backward, normally because the
   * group has lost all its data and has been bootstrapped again. {@link KnownClaim} ignores the
   * status in such a reply, because it keeps the status with the highest index. Without this check,
   * a waiting claim would keep renewing itself in the new group, but would not notice a grant until
   * that group's log had passed the old index.
   */
  private boolean isFromNewGroup(Answered answered) {
    return answered.reply().index() <= indexBeforeSend;
  }

  /**
   * Reports the loss of the lock to its holder, and stops this actor so that the claim expires. The
   * lock is deliberately not released, because the next waiter would then acquire it before the
   * holder has had time to stop its work.
   */
  private Behavior<Message> lose(HeldLock lock, Reason reason) {
    if (!isStopping) {
      reportLoss(lock, reason);
    }
    return letExpire();
  }

  private void reportLoss(HeldLock lock, Reason reason) {
    var loss = error(reason);
    lock.end();
    environment.losses().execute(() -> lock.reportLoss(loss));
  }

  private Behavior<Message> letExpire() {
    return stopAfter(() -> ended.complete(Done.done()));
  }

  /**
   * Reports the lock as lost because the lock client has begun to close, and waits for the holder
   * to release it. Only the holder can determine when the work that the lock protects has stopped.
   * The holder can release the lock until the client has finished closing. The lock expires unless
   * a release takes effect first.
   */
  private Behavior<Message> awaitingEndOfJob(HeldLock lock) {
    timers.cancelAll();
    reportLoss(lock, Reason.CLOSED);
    return Behaviors.receive(Message.class)
        .onMessageEquals(Signal.RELEASE, this::releasing)
        .onMessageEquals(Signal.ABANDON, this::letExpire)
        .onAnyMessage(late -> Behaviors.same())
        .onSignal(PostStop.class, signal -> letExpire())
        .build();
  }

  private Behavior<Message> releasing() {
    timers.cancelAll();
    timers.startSingleTimer(Signal.GIVE_UP, timeToLive());
    sendRelease();
    return Behaviors.receive(Message.class)
        .onMessageEquals(Signal.SEND, this::sendRelease)
        .onMessage(Released.class, released -> onReleased(released.failure()))
        .onMessageEquals(Signal.GIVE_UP, this::giveUpRelease)
        .onAnyMessage(late -> Behaviors.same())
        .onSignal(
            PostStop.class,
            signal -> stopAfter(() -> ended.completeExceptionally(error(Reason.CLOSED))))
        .build();
  }

  private Behavior<Message> sendRelease() {
    var self = context.getSelf();
    return tellSender(
        new CommandSender.Send(
            id,
            new Release(request.lock(), id),
            Urgency.RELEASE,
            now(),
            (done, failure, sentAt) -> self.tell(new Released(failure))));
  }

  private Behavior<Message> onReleased(@Nullable Throwable failure) {
    return failure == null ? stopAfter(() -> ended.complete(Done.done())) : retry(failure);
  }

  private Behavior<Message> giveUpRelease() {
    var failure =
        new RaftException.OutcomeUnknown(
            "The group has not confirmed the release of the lock \""
                + request.lock()
                + "\" within "
                + timeToLive().toMillis()
                + " ms. The lock is no longer renewed, so it expires.");
    return stopAfter(() -> ended.completeExceptionally(failure));
  }

  private Behavior<Message> send(Command<Report> command, Urgency urgency, long deadline) {
    if (awaitsReply) {
      return Behaviors.same();
    }
    awaitsReply = true;
    indexBeforeSend = known.latest().index();
    var self = context.getSelf();
    return tellSender(
        new CommandSender.Send(
            id,
            command,
            urgency,
            deadline,
            (reply, failure, sentAt) ->
                self.tell(
                    failure == null ? new Answered((Report) reply, sentAt) : new Failed(failure))));
  }

  private Behavior<Message> tellSender(CommandSender.Message message) {
    environment.sender().tell(message);
    return Behaviors.same();
  }

  private void note(Answered answered) {
    awaitsReply = false;
    known = known.answered(answered.reply(), answered.sentAt());
    startTimer(Signal.SEND, known.renewAt());
  }

  private Behavior<Message> retry(Throwable cause) {
    context.getLog().debug("A request for the lock {} is repeated.", request.lock(), cause);
    awaitsReply = false;
    timers.startSingleTimer(Signal.SEND, RETRY_DELAY);
    return Behaviors.same();
  }

  /**
   * Stops this actor and runs {@code completion} on the executor for callbacks. Only the first call
   * runs its {@code completion}, because a {@code PostStop} handler may call this method again when
   * the actor stops.
   */
  private Behavior<Message> stopAfter(Runnable completion) {
    if (!isStopping) {
      isStopping = true;
      tellSender(new CommandSender.Drop(id));
      environment.callbacks().execute(completion);
    }
    return Behaviors.stopped();
  }

  private void startTimer(Signal signal, long time) {
    // Use a delay of at least 1 ns. In a test with Pekko's ManualTime, a timer without a delay
    // could move the test's clock backward.
    timers.startSingleTimer(signal, Duration.ofNanos(Math.max(1, time - now())));
  }

  private LockException error(Reason reason) {
    return new LockException(reason, request.lock());
  }

  private Duration timeToLive() {
    return request.timeToLive().duration();
  }

  private long now() {
    return environment.clock().getAsLong();
  }
}
