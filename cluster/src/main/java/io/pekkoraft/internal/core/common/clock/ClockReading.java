package io.pekkoraft.internal.core.common.clock;

import java.time.Instant;

/**
 * A timestamp from a {@link ClusterClock}, together with whether it can be trusted.
 *
 * @param millis the time in milliseconds since 1970
 * @param isTrusted whether the clocks of a majority of the nodes that store data confirm the time,
 *     and the time is not the result of a jump of those clocks that the {@link ClusterClock} has
 *     yet to accept. A trusted reading is within {@link ClusterClock#MAX_SKEW} of all other trusted
 *     readings that are taken at the same moment
 */
public record ClockReading(long millis, boolean isTrusted) {
  public Instant instant() {
    return Instant.ofEpochMilli(millis);
  }
}
