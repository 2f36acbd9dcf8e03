package io.pekkoraft.internal.recovery.standby;

import io.pekkoraft.internal.core.common.util.SystemClock;
import java.time.Duration;
import java.time.Instant;

/** Measures the time since its creation or restart, by the monotonic clock. */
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
