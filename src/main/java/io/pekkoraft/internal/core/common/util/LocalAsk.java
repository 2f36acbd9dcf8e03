package io.pekkoraft.internal.core.common.util;

import io.pekkoraft.internal.core.common.pekko.AskableRef;
import io.pekkoraft.internal.core.common.pekko.TraceContext;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.ActorPath;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.jspecify.annotations.Nullable;

/**
 * A lightweight implementation of the ask pattern for actors in the same actor system. Unlike with
 * Pekko's ask pattern, a request needs neither a temporary actor nor its own timer: one shared
 * timer checks all pending requests for timeouts. Only actors of this actor system can reply,
 * because the {@code replyTo} reference has no address.
 */
public final class LocalAsk implements Extension {
  private static final ExtensionKey<LocalAsk> ID = new ExtensionKey<>(LocalAsk::new);

  private static final Object DELIVERED = new Object();

  private final ActorSystem<?> system;
  private final AtomicLong lastNumber = new AtomicLong();

  /**
   * The requests that are waiting for a reply, by their sequence numbers. With these keys, unlike
   * with identity hash codes, the map has the same iteration order in each run. Requests therefore
   * time out in a reproducible order, as the library's deterministic simulator requires.
   */
  private final Map<Long, Pending<?>> pending = new ConcurrentHashMap<>();

  private final AtomicReference<@Nullable TimeoutCheck> nextCheck = new AtomicReference<>();
  private final SystemClock clock;
  private volatile boolean hasTerminated;

  /** A scheduled check for timeouts; {@code dueAtNanos} is its due time, see {@link #nanoTime}. */
  private record TimeoutCheck(long dueAtNanos) {}

  /**
   * The deadline for the reply to a request.
   *
   * @param nanos the time at which the request times out, on the clock of {@link #nanoTime}
   * @param timeout the total time allowed for the request, for error messages
   */
  public record Deadline(long nanos, Duration timeout) {}

  private LocalAsk(ActorSystem<?> system) {
    this.system = system;
    this.clock = SystemClock.of(system);
    system.getWhenTerminated().thenRun(this::terminated);
  }

  /** Returns the instance that belongs to {@code system}. */
  public static LocalAsk in(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /**
   * Returns the current time in nanoseconds on the monotonic clock that is used for request
   * timeouts.
   */
  public long nanoTime() {
    return clock.nanoTime();
  }

  /** Returns the deadline of a request that starts now and has the given timeout. */
  public Deadline deadlineAfter(Duration timeout) {
    return new Deadline(nanoTime() + timeout.toNanos(), timeout);
  }

  /**
   * Sends a request to an actor and returns a future for the reply. Callbacks on the future may
   * block, because they run on {@code pekko-raft.client-dispatcher}.
   *
   * @return the reply. The future fails with a {@link TimeoutException} after {@code timeout}, or
   *     immediately if the actor is known to have stopped
   */
  public static <M, R> CompletableFuture<R> ask(
      ActorSystem<?> system,
      ActorRef<M> actor,
      Function<ActorRef<R>, M> message,
      Duration timeout) {
    return ask(system, actor, message, timeout, RaftDispatchers.clients(system));
  }

  /**
   * Sends a request to an actor and returns a future for the reply. The future is completed on
   * {@code executor}, unless the actor system has terminated.
   */
  public static <M, R> CompletableFuture<R> ask(
      ActorSystem<?> system,
      ActorRef<M> actor,
      Function<ActorRef<R>, M> message,
      Duration timeout,
      Executor executor) {
    var future = new CompletableFuture<R>();
    var ask = in(system);
    ask.ask(
        actor,
        message,
        ask.deadlineAfter(timeout),
        executor,
        TraceContext.wrap(completing(future)));
    return future;
  }

  /**
   * Returns a callback that completes {@code future} with the reply or the failure that it
   * receives.
   */
  public static <R> BiConsumer<@Nullable R, @Nullable Throwable> completing(
      CompletableFuture<R> future) {
    return (reply, failure) -> {
      if (failure == null) {
        future.complete(reply);
      } else {
        future.completeExceptionally(failure);
      }
    };
  }

  /**
   * Sends a request to an actor, and runs {@code callback} on {@code executor} with the outcome.
   *
   * @param callback called once, with the reply or with a {@link TimeoutException}
   */
  public <M, R> void ask(
      ActorRef<M> actor,
      Function<ActorRef<R>, M> message,
      Deadline deadline,
      Executor executor,
      BiConsumer<@Nullable R, @Nullable Throwable> callback) {
    ask(actor, actor::tell, message, deadline, executor, callback);
  }

  /**
   * Sends a request like {@link #ask(ActorRef, Function, Deadline, Executor, BiConsumer)}, but lets
   * the caller deliver the message.
   *
   * @param send the function that sends the request to {@code actor}
   */
  public <M, R> void ask(
      ActorRef<?> actor,
      Consumer<M> send,
      Function<ActorRef<R>, ? extends M> message,
      Deadline deadline,
      Executor executor,
      BiConsumer<@Nullable R, @Nullable Throwable> callback) {
    var replyTo = new Pending<>(actor, callback, executor, deadline);
    var request = message.apply(replyTo);
    add(replyTo);
    if (hasStopped(actor)) {
      replyTo.fail(actor + " has stopped.");
    } else {
      send.accept(request);
    }
  }

  /**
   * Returns true if the actor is known to have stopped. A result of false does not prove that the
   * actor is running.
   */
  public static boolean hasStopped(ActorRef<?> actor) {
    return AskableRef.hasStopped(actor);
  }

  /**
   * Applies a timeout to a reply that does not come from a local actor, such as one from another
   * node.
   *
   * @param callback called once, with the reply, with a {@link TimeoutException}, or with the
   *     failure that is passed to the returned function
   * @return the function to which the caller must pass the reply or a failure
   */
  public <R> BiConsumer<@Nullable R, @Nullable Throwable> expect(
      Duration timeout, Executor executor, BiConsumer<@Nullable R, @Nullable Throwable> callback) {
    var request = new Pending<>(null, callback, executor, deadlineAfter(timeout));
    add(request);
    return (reply, failure) -> request.end(failure == null ? reply : new Failure(failure));
  }

  private void add(Pending<?> request) {
    pending.put(request.number, request);
    if (hasTerminated) {
      failOnTermination(request);
    } else {
      scheduleTimeoutCheck(request.deadline);
    }
  }

  private void scheduleTimeoutCheck(long deadline) {
    var scheduledCheck = nextCheck.get();
    if (scheduledCheck != null && scheduledCheck.dueAtNanos() - deadline <= 0) {
      return;
    }
    var newCheck = new TimeoutCheck(deadline);
    if (!nextCheck.compareAndSet(scheduledCheck, newCheck)) {
      scheduleTimeoutCheck(deadline);
      return;
    }
    SchedulerTimers.once(
        system.scheduler(),
        SchedulerTimers.atLeastANanosecond(Duration.ofNanos(deadline - nanoTime())),
        () -> checkTimeouts(newCheck),
        RaftDispatchers.timers(system));
  }

  private void checkTimeouts(TimeoutCheck check) {
    if (!nextCheck.compareAndSet(check, null)) {
      return; // A check with an earlier due time has replaced this check.
    }
    var now = nanoTime();
    var nanosToNext = Long.MAX_VALUE;
    for (var request : pending.values()) {
      if (request.deadline - now <= 0) {
        request.failWithTimeout();
      } else {
        nanosToNext = Math.min(nanosToNext, request.deadline - now);
      }
    }
    if (nanosToNext != Long.MAX_VALUE) {
      scheduleTimeoutCheck(now + nanosToNext);
    }
  }

  /**
   * Fails all pending requests after the actor system has terminated, because the timers and
   * dispatchers that would complete them have stopped.
   */
  private void terminated() {
    // Set the flag before the loop: if the loop misses a concurrent request, add() sees the flag.
    hasTerminated = true;
    pending.values().forEach(this::failOnTermination);
  }

  private void failOnTermination(Pending<?> request) {
    var failure =
        new Failure(new TimeoutException("The actor system " + system.name() + " has terminated."));
    request.outcome.compareAndSet(null, failure);
    // Do not use the request's own executor, which may have stopped.
    RaftDispatchers.clients(system).execute(request);
  }

  private record Failure(Throwable cause) {}

  /** A request that waits for its reply. It also serves as the request's {@code replyTo}. */
  private final class Pending<R> implements ActorRef<R>, AskableRef<R>, Runnable {
    private final long number = lastNumber.incrementAndGet();

    /**
     * The actor that was asked, or null if the request was registered with {@link LocalAsk#expect}.
     */
    private final @Nullable ActorRef<?> actor;

    private final transient BiConsumer<@Nullable R, @Nullable Throwable> callback;
    private final transient Executor executor;
    private final Duration timeout;

    /** The time at which the request times out, in nanoseconds of {@link LocalAsk#nanoTime}. */
    private final long deadline;

    /** The reply or a {@link Failure}, or null while the request is pending. */
    private final AtomicReference<Object> outcome = new AtomicReference<>();

    private Pending(
        @Nullable ActorRef<?> actor,
        BiConsumer<@Nullable R, @Nullable Throwable> callback,
        Executor executor,
        Deadline deadline) {
      this.actor = actor;
      this.callback = callback;
      this.executor = executor;
      this.timeout = deadline.timeout();
      this.deadline = deadline.nanos();
    }

    @Override
    public void tell(R reply) {
      end(reply);
    }

    private void failWithTimeout() {
      var from = actor == null ? "" : " from " + actor;
      fail("No reply" + from + " within " + timeout.toMillis() + " ms.");
    }

    private void fail(String reason) {
      end(new Failure(new TimeoutException(reason)));
    }

    private void end(Object replyOrFailure) {
      if (outcome.compareAndSet(null, replyOrFailure)) {
        executor.execute(this);
      }
    }

    @Override
    @SuppressWarnings("unchecked") // Only replies and failures are stored.
    public void run() {
      if (pending.remove(number) == null) {
        // This request is being run again, and only its first run calls the callback. A request may
        // be run twice after the actor system has terminated, because failOnTermination() also
        // submits requests that were already submitted, for example by end().
        return;
      }
      // A batch of requests keeps each replyTo reachable, and must not keep all their results too.
      var result = outcome.getAndSet(DELIVERED);
      if (result instanceof Failure failure) {
        callback.accept(null, failure.cause());
      } else {
        callback.accept((R) result, null);
      }
    }

    @Override
    @SuppressWarnings("unchecked") // A reference that accepts R also accepts its subtypes.
    public <U extends R> ActorRef<U> narrow() {
      return (ActorRef<U>) this;
    }

    @Override
    @SuppressWarnings("unchecked") // The caller knows which messages are expected.
    public <U> ActorRef<U> unsafeUpcast() {
      return (ActorRef<U>) this;
    }

    @Override
    public ActorPath path() {
      return system.deadLetters().path();
    }

    @Override
    public ActorRef<?> actor() {
      return system;
    }

    @Override
    public boolean isTerminated() {
      return outcome.get() != null;
    }

    /**
     * Returns a hash code based on the request's number. This is cheaper than the identity hash
     * code, and it is the same in each run of a simulation.
     */
    @Override
    public int hashCode() {
      return Long.hashCode(number);
    }

    @Override
    public boolean equals(Object other) {
      return this == other;
    }

    @Override
    public int compareTo(ActorRef<?> other) {
      return Integer.compare(hashCode(), other.hashCode());
    }
  }
}
