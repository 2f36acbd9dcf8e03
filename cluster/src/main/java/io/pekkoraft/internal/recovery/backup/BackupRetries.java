package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.internal.core.common.util.SystemClock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Retries the steps of a backup, so that an election does not fail the whole backup. */
final class BackupRetries {
  /** How long failed attempts are retried, for example while a group elects a leader. */
  static final Duration PATIENCE = Duration.ofSeconds(20);

  /**
   * The delay before a retry, which lets the writers process the requests that queued up while the
   * failed attempt paused them.
   */
  private static final Duration BACKOFF = Duration.ofSeconds(1);

  private BackupRetries() {}

  /**
   * Retries an attempt until it succeeds, for up to {@link #PATIENCE}. After each failure, the
   * retries also stop if {@code isCancelled} returns true.
   */
  static <T> CompletableFuture<T> patiently(
      Supplier<CompletableFuture<T>> attempt, SystemClock clock, BooleanSupplier isCancelled) {
    return patiently(attempt, PATIENCE, BACKOFF, clock, isCancelled);
  }

  /**
   * Retries an attempt, waiting {@code backoff} after each failure, until it succeeds, {@code
   * patience} has passed, or {@code isCancelled} returns true. If no attempt succeeds, the result
   * fails with the last failure.
   */
  static <T> CompletableFuture<T> patiently(
      Supplier<CompletableFuture<T>> attempt,
      Duration patience,
      Duration backoff,
      SystemClock clock,
      BooleanSupplier isCancelled) {
    var deadline = clock.nanoTime() + patience.toNanos();
    return repeat(
        attempt,
        backoff,
        clock,
        () -> isCancelled.getAsBoolean() || clock.nanoTime() - deadline > 0);
  }

  private static <T> CompletableFuture<T> repeat(
      Supplier<CompletableFuture<T>> attempt,
      Duration backoff,
      SystemClock clock,
      BooleanSupplier givesUp) {
    return CompletableFuture.completedFuture(attempt)
        .thenCompose(Supplier::get)
        .exceptionallyCompose(failure ->
            clock
                .orTimeout(new CompletableFuture<T>(), backoff)
                .exceptionallyCompose(backoffEnded ->
                    givesUp.getAsBoolean()
                        ? CompletableFuture.failedFuture(failure)
                        : repeat(attempt, backoff, clock, givesUp)));
  }
}
