package io.pekkoraft.internal.recovery.archive;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Measures the time that counts for the retention ({@link ArchiveCatalog#elapsedMillis}). It may be
 * slow, but must not be fast, or backups would be deleted early.
 *
 * <p>A wall clock can jump, and so can the monotonic clock of a virtual machine. So this class
 * reads the monotonic clock, and counts at most the interval plus 2 minutes between two rounds.
 * With the default interval, a leap of a year counts as 125 s. Not thread-safe.
 */
final class ElapsedTime {
  private static final Duration MAX_ROUND = Duration.ofMinutes(2);

  private final LongSupplier nanoTime;
  private final long maxTickNanos;

  /** The monotonic time of the last tick. */
  private long tickedNanos;

  /** The time that is counted, and not taken yet. */
  private long nanos;

  ElapsedTime(LongSupplier nanoTime, Duration interval) {
    this.nanoTime = nanoTime;
    this.maxTickNanos = MAX_ROUND.plus(interval).toNanos();
    this.tickedNanos = nanoTime.getAsLong();
  }

  /** Call it in each round. */
  void tick() {
    var now = nanoTime.getAsLong();
    nanos += Math.min(now - tickedNanos, maxTickNanos);
    tickedNanos = now;
  }

  /** Returns the milliseconds that were counted since the last call, and starts again. */
  long take() {
    tick();
    var millis = nanos / 1_000_000;
    nanos %= 1_000_000;
    return millis;
  }
}
