package io.pekkoraft.internal.cluster.placement.cluster;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import java.time.Duration;

/** The section {@code pekko-raft.downing}, and {@code pekko-raft.reads.max-clock-drift}. */
public record DowningSettings(
    Duration lease, Duration stopMargin, boolean trustRefusedConnections, double maxClockDrift) {
  /** How often a member checks its lease. */
  public static final Duration TICK_INTERVAL = Duration.ofMillis(100);

  /**
   * @throws IllegalArgumentException if a setting is out of its range
   */
  public DowningSettings {
    requireRange("lease", lease, 2);
    requireRange("stop-margin", stopMargin, 0);
  }

  public static DowningSettings of(Config config) {
    return new DowningSettings(
        config.getDuration("pekko-raft.downing.lease"),
        config.getDuration("pekko-raft.downing.stop-margin"),
        config.getBoolean("pekko-raft.downing.trust-refused-connections"),
        config.getDouble("pekko-raft.reads.max-clock-drift"));
  }

  private static void requireRange(String key, Duration value, int minSeconds) {
    if (value.compareTo(Duration.ofSeconds(minSeconds)) < 0
        || value.compareTo(Duration.ofHours(1)) > 0) {
      throw new IllegalArgumentException(
          "pekko-raft.downing."
              + key
              + " must be from "
              + minSeconds
              + "s to 1h, but is "
              + SettingsReader.text(value)
              + ".");
    }
  }

  /** The longest member lease that a node requests and a voter grants. */
  public long maxLeaseNanos() {
    return 3 * lease.toNanos();
  }

  /** How long a voter with a fast clock waits until a holder with a slow clock has stopped. */
  public long nanosUntilStopped(long leaseNanos) {
    var holderNanos = leaseNanos + TICK_INTERVAL.toNanos() + stopMargin.toNanos();
    return (long) (holderNanos * (1 + maxClockDrift) / (1 - maxClockDrift));
  }
}
