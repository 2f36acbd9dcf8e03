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
 * Implements one call of {@link Locks#withLock}. It runs the job when the lock is granted, and
 * afterward decides whether to release the lock or to let it expire.
 *
 * <p>A lock that is released too late blocks all waiters, and a lock that is released too early
 * lets two jobs overlap. The second mistake is easy to make, because {@code cancel} and {@code
 * orTimeout} complete a {@link CompletableFuture} without stopping the work behind it. Completing
 * the caller's future therefore never releases the lock of a running job.
 *
 * <p>If the job's own future is canceled or times out, there is no way to learn when the work has
 * stopped. In that case the lock is reported as lost and left to expire, which gives the work time
 * to stop.
 */
final class LockedJob<T> {
  /**
   * The maximum number of exceptions to inspect in a chain of causes. The limit is needed because
   * the chain may be circular.
   */
  private static final int MAX_CAUSES = 16;

  private final Function<HeldLock, ? extends CompletionStage<T>> job;
  private final CompletableFuture<T> result = new CompletableFuture<>();

  private LockedJob(Function<HeldLock, ? extends CompletionStage<T>> job) {
    this.job = job;
  }

  /**
   * Runs {@code job} when the lock is granted, and returns a future with the outcome of the job.
   *
   * @param acquired the pending request for the lock
   * @param executor the executor that calls {@code job}. The job may block the executor's thread
   */
  static <T> CompletableFuture<T> run(
      CompletableFuture<HeldLock> acquired,
      Function<HeldLock, ? extends CompletionStage<T>> job,
      Executor executor) {
    var call = new LockedJob<>(job);
    // Withdraw the request for the lock if the caller cancels the result or lets it time out. Once
    // the request has completed, this cancellation has no effect.
    call.result.whenComplete((value, failure) -> acquired.cancel(false));
    acquired.whenComplete((lock, failure) -> {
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
          .thenAccept(loss -> {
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
    } catch (Throwable failure) { // Catch Errors too, so that the lock is not left held.
      return CompletableFuture.failedFuture(failure);
    }
  }

  private void finish(HeldLock lock, @Nullable T value, @Nullable Throwable failure) {
    var ended = mayStillRun(failure) ? lock.abandon() : lock.release();
    // Ignore a failed release, because it does not change the job's outcome and the lock expires
    // anyway.
    ended.whenComplete((done, releaseFailure) -> {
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
