package io.pekkoraft.internal.core.common.util;

import java.time.Duration;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Limits bulk reads, such as those of a backup, to a number of bytes per second. The caller reports
 * the size of each read, either to {@link #accept}, which pauses the caller as long as necessary,
 * or to {@link #pauseAfter}, which only returns the length of the pause. This class is thread-safe.
 */
public final class Throttle implements IntConsumer {
  /**
   * The maximum amount of unused time that is credited to later reads. With this credit, the time
   * that the caller spends working between two pauses also counts toward the rate.
   */
  private static final long MAX_CREDIT_NANOS = Duration.ofMillis(50).toNanos();

  private final LongSupplier nanoTime;
  private final LongConsumer sleep;
  private long bytesPerSecond;
  private long busyUntil;

  /**
   * Creates a throttle whose {@link #accept} method pauses the caller.
   *
   * @param sleep a function that pauses for the given number of nanoseconds. It may throw an
   *     exception to abort the caller's task
   */
  public Throttle(long bytesPerSecond, LongSupplier nanoTime, LongConsumer sleep) {
    this.bytesPerSecond = bytesPerSecond;
    this.nanoTime = nanoTime;
    this.sleep = sleep;
    this.busyUntil = nanoTime.getAsLong();
  }

  /** Creates a throttle that never pauses the caller, for use with {@link #pauseAfter} only. */
  public Throttle(long bytesPerSecond, LongSupplier nanoTime) {
    this(bytesPerSecond, nanoTime, nanos -> {});
  }

  public synchronized void setRate(long newBytesPerSecond) {
    bytesPerSecond = newBytesPerSecond;
  }

  @Override
  public void accept(int bytes) {
    sleep.accept(Math.max(0, reserve(bytes)));
  }

  /**
   * Records a read of the given size, and returns how long the caller must pause before the next
   * read. This method is for callers that must not sleep, such as a {@code BackgroundJob}.
   */
  public Duration pauseAfter(int bytes) {
    return Duration.ofNanos(Math.max(0, reserve(bytes)));
  }

  private synchronized long reserve(int bytes) {
    var now = nanoTime.getAsLong();
    var pause =
        Math.max(busyUntil - now, -MAX_CREDIT_NANOS) + bytes * 1_000_000_000L / bytesPerSecond;
    busyUntil = now + pause;
    return pause;
  }
}
