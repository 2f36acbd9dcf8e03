package io.pekkoraft.internal.common.clock;

import java.time.Instant;

/**
 * A time from a {@link ClusterClock}.
 *
 * @param millis since 1970
 * @param isTrusted whether it is within {@link ClusterClock#MAX_SKEW} of all other certain readings
 *     of that moment, and of true time as far as any clock can tell
 */
public record ClockReading(long millis, boolean isTrusted) {
  public Instant instant() {
    return Instant.ofEpochMilli(millis);
  }
}
