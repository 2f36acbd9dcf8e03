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
 * The actor of one claim. It {@linkplain #waiting waits} for the lock, {@linkplain #holding holds}
 * it, and {@linkplain #releasing releases} it. A waiter renews its claim as a holder does, and the
 * reply also tells it of a grant whose notification it has missed.
 *
 * <p>The {@link CommandSender} and its {@code RaftClient} repeat a command through elections, and
 * keep the order of a claim's commands. So an {@code Acquire} never takes effect after the {@code
 * Release} that cancels it.
 */
final class Claimant {
  private static final Duration RETRY_DELAY = Duration.ofMillis(100);

  /**
   * What the claims of one client share.
   *
   * @param callbacks completes the application's futures, whose callbacks may block
   * @param losses completes {@link HeldLock#lost}, and has a thread for each callback that blocks
   * @param clientTimeout how long a claim that may not wait can be queued in the sender
   */
  record Environment(
      ActorRef<CommandSender.Message> sender,
      LongSupplier clock,
      Executor callbacks,
      Executor losses,
      Duration clientTimeout) {}

  /**
   * One call of the application.
   *
   * @param result gets the lock, or is empty if the lock is busy and the claim may not wait. If the
   *     application cancels it, the claim is withdrawn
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
    /** A notification may have been missed. */
    REFRESH,
    /** The node is shutting down, so the claim no longer waits behind another one. */
    LEAVE_QUEUE,
    CLOSE,
    RELEASE,
    /** The holder stops renewing, and lets the lock expire. */
    ABANDON,
    /** A renewal or a retry is due. */
    SEND,
    /** A waiter's timeout has passed, or a holder's validity. */
    DEADLINE,
    /** A claim that may not wait has had no reply within the client's timeout. */
    NO_REPLY,
    /** A release has had no reply for the time to live, so the claim has expired anyway. */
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

  /** The highest log index that the claim knew of when it queued its latest command. */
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
   * @param waitsSince gets each log index at which the claim is known to wait
   */
  static Behavior<Message> create(
      Environment environment, String id, Request request, LongConsumer waitsSince) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(
                timers ->
                    new Claimant(context, timers, environment, id, request, waitsSince).start()));
  }

  private Behavior<Message> start() {
    context.setLoggerName(Claimant.class);
    var self = context.getSelf();
    request
        .result()
        .whenComplete(
            (lock, cancelled) -> {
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

  /** Also renews a waiting claim, or puts it at the end of the queue if it has expired. */
  private Behavior<Message> sendAcquire() {
    return send(acquire(), Urgency.WAITER, known.validUntil());
  }

  private Acquire acquire() {
    return new Acquire(request.lock(), id, timeToLive(), request.mayWait());
  }

  /** A claim without a reply goes on, because its lock may be free. */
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
    // The Release is sent first, so that it precedes the caller's next Acquire.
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
   * Whether the log has gone backwards, which means that the group has lost all its data and was
   * founded again. Without this check, the claim would ignore each reply as outdated, and would
   * keep renewing a lock of the new group that it never uses.
   */
  private boolean isFromNewGroup(Answered answered) {
    return answered.reply().index() <= indexBeforeSend;
  }

  /** Lets the claim expire. A release would take away the holder's time to stop its work. */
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
   * Tells the holder that its client is closing. Only the holder knows when its job has stopped, so
   * the lock is handed over if the holder releases it before the client stops, and otherwise
   * expires.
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

  /** Only the first call counts, because {@code PostStop} follows each. */
  private Behavior<Message> stopAfter(Runnable completion) {
    if (!isStopping) {
      isStopping = true;
      tellSender(new CommandSender.Drop(id));
      environment.callbacks().execute(completion);
    }
    return Behaviors.stopped();
  }

  private void startTimer(Signal signal, long time) {
    // A timer without a delay could set Pekko's ManualTime back.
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
