package io.pekkoraft.testkit;

import static io.pekkoraft.internal.common.util.InternalLimits.DEFAULT;

import com.typesafe.config.Config;
import io.pekkoraft.internal.common.util.InternalLimits;
import io.pekkoraft.internal.common.util.SnapshotTransferLimits;
import io.pekkoraft.settings.RaftSettings;
import java.time.Duration;
import org.apache.pekko.annotation.InternalApi;

/**
 * Reads settings together with {@link InternalLimits}, so that one text describes a simulated peer.
 * The library itself does not read the keys in this class.
 */
@InternalApi
public final class SettingsWithLimits {
  /** The keys that have not been read as limits yet. */
  private Config config;

  private SettingsWithLimits(Config config) {
    this.config = config;
  }

  /**
   * @param config the section {@code pekko-raft}
   */
  public static RaftSettings of(Config config) {
    var reader = new SettingsWithLimits(config);
    var limits = reader.limits();
    return RaftSettings.create(reader.config, limits);
  }

  private InternalLimits limits() {
    var replication = DEFAULT.replication();
    var transfer = DEFAULT.snapshotTransfer();
    return new InternalLimits(
        number("max-apply-batch", DEFAULT.maxApplyBatch()),
        new InternalLimits.Replication(
            number("replication.max-batch-size", replication.maxBatchBytes()),
            number("replication.max-in-flight-messages", replication.maxInFlightMessages()),
            number("replication.max-in-flight-size", replication.maxInFlightBytes())),
        number("proposals.max-pending-size", DEFAULT.maxPendingBytes()),
        number("reads.max-pending", DEFAULT.maxPendingReads()),
        number("wal.max-write-size", DEFAULT.maxWriteBytes()),
        number("snapshots.min-entries", DEFAULT.snapshotMinEntries()),
        duration("snapshots.retry-after", DEFAULT.snapshotRetryAfter()),
        new SnapshotTransferLimits(
            number("snapshots.chunk-size", transfer.chunkBytes()),
            number("snapshots.window-size", transfer.windowBytes()),
            number("snapshots.resend-after-heartbeats", transfer.resendAfterHeartbeats())),
        number("snapshots.pin-size", DEFAULT.pinBytes()),
        number("membership.removal-notice-heartbeats", DEFAULT.removalNoticeHeartbeats()),
        number("sessions.max-in-flight", DEFAULT.sessionMaxInFlight()),
        number("client.max-in-flight", DEFAULT.clientMaxInFlight()),
        number("client.max-pending", DEFAULT.clientMaxPending()),
        duration("client.resend-after", DEFAULT.clientResendAfter()),
        number("election-timeout.max-extension-factor", DEFAULT.maxTimeoutExtension()),
        new InternalLimits.Backoff(
            duration("group.restart-backoff.min", DEFAULT.restartBackoff().min()),
            duration("group.restart-backoff.max", DEFAULT.restartBackoff().max())));
  }

  /** Reads a count, or a size that may have a unit. */
  private int number(String key, long otherwise) {
    return Math.toIntExact(config.hasPath(key) ? take(key).getBytes(key) : otherwise);
  }

  private Duration duration(String key, Duration otherwise) {
    return config.hasPath(key) ? take(key).getDuration(key) : otherwise;
  }

  /** Returns the configuration, and removes a key from it, which the library would refuse. */
  private Config take(String key) {
    var withKey = config;
    config = config.withoutPath(key);
    return withKey;
  }
}
