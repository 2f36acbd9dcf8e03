package io.pekkoraft.lock;

import static java.util.Objects.requireNonNull;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One call of {@link Locks#withLock}: runs a job when its lock is granted, and decides how the lock
 * ends.
 *
 * <p>A lock that is released too late blocks everyone else, and a lock that is released too early
 * lets two jobs overlap. The second mistake is easy to make, because {@code cancel} and {@code
 * orTimeout} complete a {@link CompletableFuture} without stopping the work behind it. So the
 * caller's future never releases the lock of a running job. If the job's own future is cancelled or
 * times out, nothing will report the end of the work. The lock is then reported as lost and left to
 * expire, which gives the work time to stop.
 */
final class LockedJob<T> {
  /** Limits the search through a chain of causes, which may be circular. */
  private static final int MAX_CAUSES = 16;

  private final Function<HeldLock, ? extends CompletionStage<T>> job;
  private final CompletableFuture<T> result = new CompletableFuture<>();

  private LockedJob(Function<HeldLock, ? extends CompletionStage<T>> job) {
    this.job = job;
  }

  /**
   * @param acquired the pending request for the lock
   * @param executor calls {@code job}, which may block
   */
  static <T> CompletableFuture<T> run(
      CompletableFuture<HeldLock> acquired,
      Function<HeldLock, ? extends CompletionStage<T>> job,
      Executor executor) {
    var call = new LockedJob<>(job);
    // A caller that gives up leaves the queue. After the grant, this cancellation has no effect.
    call.result.whenComplete((value, failure) -> acquired.cancel(false));
    acquired.whenComplete(
        (lock, failure) -> {
          if (failure == null) {
            executor.execute(() -> call.start(lock));
          } else {
            call.result.completeExceptionally(failure);
          }
        });
    return call.result;
  }

  private void start(HeldLock lock) {
    if (result.isDone()) {
      lock.release(); // The caller gave up while the job was waiting for a thread.
    } else if (!lock.isHeld()) {
      lock.lost()
          .thenAccept(
              loss -> {
                lock.release();
                result.completeExceptionally(loss);
              });
    } else {
      callJob(lock).whenComplete((value, failure) -> finish(lock, value, failure));
    }
  }

  private CompletionStage<T> callJob(HeldLock lock) {
    try {
      return requireNonNull(job.apply(lock), "The job of withLock returned null, not a future.");
    } catch (Throwable failure) { // An Error must not leave the lock held either.
      return CompletableFuture.failedFuture(failure);
    }
  }

  private void finish(HeldLock lock, @Nullable T value, @Nullable Throwable failure) {
    var ended = mayStillRun(failure) ? lock.abandon() : lock.release();
    // A release that fails does not change the job's outcome, and the lock then expires.
    ended.whenComplete(
        (done, releaseFailure) -> {
          if (failure == null) {
            result.complete(value);
          } else {
            result.completeExceptionally(failure);
          }
        });
  }

  private static boolean mayStillRun(@Nullable Throwable failure) {
    return Stream.iterate(failure, cause -> cause != null, Throwable::getCause)
        .limit(MAX_CAUSES)
        .anyMatch(
            cause -> cause instanceof TimeoutException || cause instanceof CancellationException);
  }
}
