package io.pekkoraft.model;

import java.time.Instant;

/**
 * The time interval within which an operation took effect. The model test compares intervals
 * because it cannot observe the exact instant.
 */
record Interval(Instant begin, Instant end) {
  private static final Instant ORIGIN = Instant.now();
  private static final long ORIGIN_NANOS = System.nanoTime();

  /** The time of day, by a clock that never goes back. */
  static Instant now() {
    return ORIGIN.plusNanos(System.nanoTime() - ORIGIN_NANOS);
  }

  static Interval since(Instant begin) {
    return new Interval(begin, now());
  }

  boolean isBefore(Interval other) {
    return end.isBefore(other.begin);
  }
}
