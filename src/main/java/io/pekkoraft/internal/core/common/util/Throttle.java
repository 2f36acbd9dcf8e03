package io.pekkoraft.internal.core.common.util;

import java.time.Duration;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Limits bulk reads to a rate: it gets the size of each read, and pauses the caller. Copies,
 * backups, the archive and the scrub each have one. Thread-safe.
 */
public final class Throttle implements IntConsumer {
  /** Unused time is saved up to this limit, so that the work between two pauses counts too. */
  private static final long MAX_CREDIT_NANOS = Duration.ofMillis(50).toNanos();

  private final LongSupplier nanoTime;
  private final LongConsumer sleep;
  private long bytesPerSecond;
  private long busyUntil;

  /**
   * @param sleep pauses for a number of nanoseconds, and may throw to end the task
   */
  public Throttle(long bytesPerSecond, LongSupplier nanoTime, LongConsumer sleep) {
    this.bytesPerSecond = bytesPerSecond;
    this.nanoTime = nanoTime;
    this.sleep = sleep;
    this.busyUntil = nanoTime.getAsLong();
  }

  /** A throttle whose user only calls {@link #pauseAfter}. */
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
   * Counts a read, and returns the pause that must follow it. For a {@link BackgroundJob}, which
   * can't sleep.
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
