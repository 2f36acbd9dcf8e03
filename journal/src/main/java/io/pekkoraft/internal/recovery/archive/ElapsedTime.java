package io.pekkoraft.internal.recovery.archive;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Measures the time that counts toward the retention period of the backup archive ({@link
 * ArchiveCatalog#elapsedMillis}). The measurement may run slow, but must not run fast, because
 * backups would then be deleted too early.
 *
 * <p>A wall clock can jump, and so can the monotonic clock of a virtual machine. This class
 * therefore reads the monotonic clock in each upload round of the {@link Archiver}. Between two
 * readings, it counts at most {@code archive.interval} plus an allowance of 2 minutes for the round
 * itself. With the default interval of 5 seconds, a jump of one year counts as 125 seconds.
 *
 * <p>This class is not thread-safe.
 */
final class ElapsedTime {
  private static final Duration MAX_ROUND = Duration.ofMinutes(2);

  private final LongSupplier nanoTime;
  private final long maxTickNanos;

  /** The monotonic time of the last call to {@link #tick}. */
  private long tickedNanos;

  /** The time that has been counted, but not yet returned by {@link #take}. */
  private long nanos;

  ElapsedTime(LongSupplier nanoTime, Duration interval) {
    this.nanoTime = nanoTime;
    this.maxTickNanos = MAX_ROUND.plus(interval).toNanos();
    this.tickedNanos = nanoTime.getAsLong();
  }

  /**
   * Counts the time since the previous tick, but at most {@code archive.interval} plus 2 minutes.
   * The archiver must call this method in each round.
   */
  void tick() {
    var now = nanoTime.getAsLong();
    nanos += Math.min(now - tickedNanos, maxTickNanos);
    tickedNanos = now;
  }

  /**
   * Returns the milliseconds that were counted since the previous call to this method, and
   * subtracts them from the count.
   */
  long take() {
    tick();
    var millis = nanos / 1_000_000;
    nanos %= 1_000_000;
    return millis;
  }
}
