package io.pekkoraft.internal.cluster.placement.cluster;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import java.time.Duration;

/**
 * The settings of the library's downing provider, from the section {@code pekko-raft.downing} and
 * from {@code pekko-raft.reads.max-clock-drift}.
 *
 * <p>With this provider, each member of the Pekko Cluster holds a <em>member lease</em>, which it
 * renews with the voters of the placement group (the Raft group that records which nodes hold the
 * replicas of each group). A member that cannot renew its lease downs itself, so the other members
 * can take over its singletons and shards after the lease has expired.
 *
 * @param lease the normal duration of a member lease, from 2 seconds to 1 hour
 * @param stopMargin the time that a member is given to stop its singletons and entities after its
 *     lease has expired, from 0 seconds to 1 hour
 * @param trustRefusedConnections true to remove a member without waiting for its lease to expire if
 *     a quorum of the voters sees that its port refuses connections, or if another process has
 *     taken its address
 * @param maxClockDrift the maximum fraction by which a node's clock may run fast or slow
 */
public record DowningSettings(
    Duration lease, Duration stopMargin, boolean trustRefusedConnections, double maxClockDrift) {
  /** The interval at which a member checks whether its lease has expired. */
  public static final Duration TICK_INTERVAL = Duration.ofMillis(100);

  /**
   * Validates the durations.
   *
   * @throws IllegalArgumentException if {@code lease} or {@code stopMargin} is out of range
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

  /**
   * Returns the duration, in nanoseconds, of the longest member lease that a node requests and a
   * voter of the placement group grants. A node requests more than the configured {@code lease}
   * while it is starting, and when its recent renewals were slow. The limit is three times {@code
   * lease}. The longer a lease is, the longer the other members may have to wait for a member that
   * has failed.
   */
  public long maxLeaseNanos() {
    return 3 * lease.toNanos();
  }

  /**
   * Returns how many nanoseconds a voter must wait after granting a lease of the given duration
   * until it may assume that the lease holder has stopped. The result adds the tick interval and
   * the stop margin, and assumes that the voter's clock runs fast and the holder's clock runs slow.
   */
  public long nanosUntilStopped(long leaseNanos) {
    var holderNanos = leaseNanos + TICK_INTERVAL.toNanos() + stopMargin.toNanos();
    return (long) (holderNanos * (1 + maxClockDrift) / (1 - maxClockDrift));
  }
}
