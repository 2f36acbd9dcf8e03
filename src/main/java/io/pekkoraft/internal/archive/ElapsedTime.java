package io.pekkoraft.internal.archive;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Counts the time that has really passed. It needs two pieces of evidence: the monotonic clock has
 * advanced, and rounds have run meanwhile. So it is never ahead. Not thread-safe.
 */
final class ElapsedTime {
  private static final Duration MAX_ROUND = Duration.ofMinutes(2);

  private final LongSupplier nanoTime;
  private final long maxTickNanos;
  private long tickedNanos;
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

  /** Returns the milliseconds since the last call. */
  long take() {
    tick();
    var millis = nanos / 1_000_000;
    nanos %= 1_000_000;
    return millis;
  }
}
