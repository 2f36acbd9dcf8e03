package io.pekkoraft.internal.recovery.standby;

import io.pekkoraft.internal.core.common.util.SystemClock;
import java.time.Duration;
import java.time.Instant;

/**
 * Measures the time that has elapsed since the stopwatch was created or last restarted. It uses the
 * monotonic clock, so changes of the wall clock do not affect it.
 */
final class Stopwatch {
  private final SystemClock clock;
  private long startNanos;

  Stopwatch(SystemClock clock) {
    this.clock = clock;
    restart();
  }

  static Instant wallTime(SystemClock clock) {
    return Instant.ofEpochMilli(clock.wallMicros() / 1000);
  }

  void restart() {
    startNanos = clock.nanoTime();
  }

  boolean hasPassed(Duration time) {
    return clock.nanoTime() - startNanos >= time.toNanos();
  }
}
