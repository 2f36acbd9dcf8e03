package io.pekkoraft.testkit;

import io.pekkoraft.internal.core.common.settings.PeerSettings;
import java.util.random.RandomGenerator;

/**
 * Generates random peer settings, as HOCON text, for the randomized runs of {@link Chaos}. Limits
 * are often set so low that a short simulated run reaches them, which exercises code that the
 * default settings rarely would.
 */
final class RandomSettings {
  private RandomSettings() {}

  static String of(RandomGenerator random) {
    return (random.nextBoolean() ? limits(random) : "")
        + (random.nextInt(3) == 0 ? shortTimeouts(random) : "")
        + (random.nextBoolean() ? "reads.lease = on\n" : "")
        + (random.nextInt(3) > 0 ? snapshots(random) : "")
        + (random.nextBoolean() ? sessions(random) : "")
        + "monitoring.state-check.interval = %d ms\n".formatted(oneOf(random, 20, 500, 60000));
  }

  /**
   * Returns random timeouts for one peer, derived from the {@code settings} with which the group
   * started, and randomly turns lease-based reads ({@code reads.lease}) on or off. The result may
   * differ from those settings, which simulates a rolling restart with a changed configuration.
   */
  static String differentFrom(PeerSettings settings, RandomGenerator random) {
    var heartbeatNanos = settings.heartbeatInterval().toNanos();
    var minElectionNanos =
        (long) (settings.electionTimeout().min().toNanos() * (1 + 3 * random.nextDouble()));
    return """
    heartbeat-interval = %d ns
    election-timeout { min = %d ns, max = %d ns }
    reads.lease = %s
    """
        .formatted(
            heartbeatNanos / (1 + random.nextInt(2)),
            minElectionNanos,
            2 * minElectionNanos,
            random.nextBoolean() ? "on" : "off");
  }

  private static String sessions(RandomGenerator random) {
    return """
    sessions { expire-after = %d ms, max-sessions = %d, max-total-reply-size = %d, max-in-flight = %d }
    client { max-in-flight = %d, resend-after = %d ms, timeout = %d ms }
    """
        .formatted(
            oneOf(random, 50, 500, 600000),
            oneOf(random, 1, 2, 10000),
            oneOf(random, 150, 1000, 67108864),
            oneOf(random, 1, 4, 1024),
            oneOf(random, 1, 4, 512),
            oneOf(random, 30, 200, 1000),
            oneOf(random, 300, 5000));
  }

  /**
   * Returns a short heartbeat interval and short election timeouts, so that slow messages and disk
   * writes are more likely to cause a change of leader.
   */
  private static String shortTimeouts(RandomGenerator random) {
    var heartbeatMillis = 2 + random.nextInt(20);
    return """
    heartbeat-interval = %d ms
    election-timeout { min = %d ms, max = %d ms }
    """
        .formatted(heartbeatMillis, 3 * heartbeatMillis, 6 * heartbeatMillis);
  }

  private static String snapshots(RandomGenerator random) {
    var minEntries = 1 + random.nextInt(20);
    var maxSnapshotBytes = 500 + random.nextInt(10_000);
    var chunkBytes = 16 + random.nextInt(2000);
    return """
    snapshots { min-entries = %d, max-entries = %d, keep-size = %d KiB }
    snapshots { max-size = %d, max-log-size = %d, retry-after = %d ms }
    snapshots { chunk-size = %d, window-size = %d, resend-after-heartbeats = %d }
    """
        .formatted(
            minEntries,
            minEntries + random.nextInt(100),
            random.nextInt(3) == 0 ? 0 : random.nextInt(300),
            maxSnapshotBytes,
            maxSnapshotBytes + random.nextInt(5000),
            1 + random.nextInt(1000),
            chunkBytes,
            chunkBytes * (1 + random.nextInt(5)),
            1 + random.nextInt(10));
  }

  private static String limits(RandomGenerator random) {
    return """
    replication { max-batch-size = %d, max-in-flight-messages = %d, max-in-flight-size = %d }
    proposals.max-pending = %d
    reads.max-pending = %d
    max-apply-batch = %d
    wal.max-write-size = %d
    """
        .formatted(
            oneOf(random, 1, 40, 1000, 131072),
            oneOf(random, 1, 2, 8, 64),
            oneOf(random, 131072, 262144),
            oneOf(random, 1, 8, 64, 16384),
            oneOf(random, 1, 8, 16384),
            oneOf(random, 1, 3, 1024),
            oneOf(random, 1, 4194304));
  }

  static int oneOf(RandomGenerator random, int... values) {
    return values[random.nextInt(values.length)];
  }
}
