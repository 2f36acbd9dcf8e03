package io.pekkoraft.internal.core.common.clock;

import java.time.Instant;

/**
 * A timestamp from a {@link ClusterClock}.
 *
 * @param millis since 1970
 * @param isTrusted whether a majority of the clocks confirms it, and they have not just jumped. It
 *     is then within {@link ClusterClock#MAX_SKEW} of all other trusted readings of that moment
 */
public record ClockReading(long millis, boolean isTrusted) {
  public Instant instant() {
    return Instant.ofEpochMilli(millis);
  }
}
