package io.pekkoraft.internal.core.common.util;

import java.time.Instant;

/**
 * Converts between {@link Instant}s and times that are represented as microseconds or milliseconds
 * since 1970.
 */
public final class EpochMicros {
  private static final long PER_SECOND = 1_000_000;
  private static final long MAX_SECONDS = Long.MAX_VALUE / PER_SECOND - 1;

  private EpochMicros() {}

  public static long now() {
    return of(Instant.now());
  }

  /**
   * Converts a time from the Raft log, in milliseconds since 1970, to an {@link Instant}. This
   * method exists for the library's deterministic code, which must behave identically when a
   * simulation is replayed. An architecture test forbids that code to use the classes of {@code
   * java.time}, except {@code Duration}.
   */
  public static Instant instantOfMillis(long epochMillis) {
    return Instant.ofEpochMilli(epochMillis);
  }

  /**
   * Converts a deadline to milliseconds since 1970, rounding up. This method exists for the same
   * reason as {@link #instantOfMillis}. Extreme values such as {@link Instant#MAX} saturate, so the
   * difference of two results cannot overflow.
   */
  public static long millisRoundedUp(Instant time) {
    return Math.floorDiv(of(time), 1000) + (time.getNano() % 1_000_000 == 0 ? 0 : 1);
  }

  /**
   * Converts a time to microseconds since 1970, rounding down. A time that is outside the range of
   * a {@code long} saturates instead of overflowing.
   */
  public static long of(Instant time) {
    var seconds = Math.max(-MAX_SECONDS, Math.min(time.getEpochSecond(), MAX_SECONDS));
    return seconds * PER_SECOND + time.getNano() / 1000;
  }
}
