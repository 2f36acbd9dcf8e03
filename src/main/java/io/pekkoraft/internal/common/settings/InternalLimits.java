package io.pekkoraft.internal.common.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Limits of peers and clients that applications cannot set. The simulator and the tests lower them,
 * so that short runs reach them.
 *
 * @param maxApplyBatch the number of entries that a peer applies before it handles other messages
 * @param replication limits for the messages in flight to a follower
 * @param maxPendingBytes the total size of a leader's commands without a reply, unless one command
 *     may be larger
 * @param maxPendingReads the number of reads without a reply at each peer
 * @param readIndexRefresh how often a follower asks for a read index although no read waits; zero
 *     for never
 * @param maxWriteBytes the size of the entries in one write; a larger batch is written alone
 * @param snapshotMinEntries the least number of entries between two snapshots, unless {@code
 *     snapshots.max-entries} is lower
 * @param snapshotRetryAfter the longest wait after a failed snapshot
 * @param snapshotTransfer limits for sending a snapshot to a follower
 * @param pinBytes how far the entries for a follower that gets a snapshot may exceed {@code
 *     snapshots.keep-size} at first
 * @param removalNoticeHeartbeats the number of heartbeats that tell a peer of its removal
 * @param sessionMaxInFlight the number of commands in flight that peers accept from one session
 * @param clientMaxInFlight the number of commands in flight that a session's client sends
 * @param clientMaxPending the number of requests without a reply at a session's client
 * @param clientResendAfter how long a client waits for a peer before it asks again
 * @param maxTimeoutExtension the factor by which a busy machine may extend the election timeout
 * @param restartBackoff the wait before a failed peer is restarted, or an entry is applied again
 */
public record InternalLimits(
    int maxApplyBatch,
    Replication replication,
    long maxPendingBytes,
    int maxPendingReads,
    Duration readIndexRefresh,
    long maxWriteBytes,
    long snapshotMinEntries,
    Duration snapshotRetryAfter,
    SnapshotTransferLimits snapshotTransfer,
    long pinBytes,
    int removalNoticeHeartbeats,
    int sessionMaxInFlight,
    int clientMaxInFlight,
    int clientMaxPending,
    Duration clientResendAfter,
    int maxTimeoutExtension,
    Backoff restartBackoff) {

  /** The wait between two attempts of a request while there is no leader. */
  public static final Duration RETRY_BACKOFF = Duration.ofMillis(20);

  /**
   * How long a stopping peer may take to transfer leadership; Pekko's shutdown phase allows 5 s.
   */
  public static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(2);

  /** The longest time for which a peer lets a subscriber's poll wait for new values. */
  public static final Duration POLL_WAIT = Duration.ofSeconds(1);

  private static final int KIB = 1024;
  private static final int MIB = 1024 * KIB;

  /**
   * The section of {@code pekko-raft} that has the limits of a test. It is no setting, so an actor
   * system that has it does not start.
   */
  static final String SECTION = "limits-for-tests";

  public static final InternalLimits DEFAULT = of(ConfigFactory.empty());

  /**
   * Moves the limits among {@code settings} to where they take effect, so that one text describes a
   * peer under test.
   */
  public static Config allowedIn(Config settings) {
    var given = new Given(settings, new ArrayList<>());
    read(given);
    var moved = settings;
    for (var key : given.foundKeys()) {
      moved = moved.withoutPath(key).withValue(SECTION + "." + key, settings.getValue(key));
    }
    return moved;
  }

  static InternalLimits of(Config settings) {
    var section = settings.hasPath(SECTION) ? settings.getConfig(SECTION) : ConfigFactory.empty();
    return read(new Given(section, new ArrayList<>()));
  }

  private static InternalLimits read(Given given) {
    return new InternalLimits(
        given.number("max-apply-batch", 1024),
        new Replication(
            given.number("replication.max-batch-size", 128 * KIB),
            given.number("replication.max-in-flight-messages", 64),
            given.number("replication.max-in-flight-size", 4 * MIB)),
        given.number("proposals.max-pending-size", 64 * MIB),
        given.number("reads.max-pending", 16_384),
        given.duration("reads.index-refresh", Duration.ofSeconds(10)),
        given.number("wal.max-write-size", 4 * MIB),
        given.number("snapshots.min-entries", 1000),
        given.duration("snapshots.retry-after", Duration.ofSeconds(5)),
        new SnapshotTransferLimits(
            given.number("snapshots.chunk-size", 64 * KIB),
            given.number("snapshots.window-size", MIB),
            given.number("snapshots.resend-after-heartbeats", 10)),
        given.number("snapshots.pin-size", 1024 * MIB),
        given.number("membership.removal-notice-heartbeats", 10),
        given.number("sessions.max-in-flight", 1024),
        given.number("client.max-in-flight", 512),
        given.number("client.max-pending", 16_384),
        given.duration("client.resend-after", Duration.ofSeconds(1)),
        given.number("election-timeout.max-extension-factor", 8),
        new Backoff(
            given.duration("group.restart-backoff.min", Duration.ofMillis(200)),
            given.duration("group.restart-backoff.max", Duration.ofSeconds(2))));
  }

  private record Given(Config config, List<String> foundKeys) {
    /** Reads a count, or a size that may have a unit. */
    int number(String key, int otherwise) {
      return has(key) ? Math.toIntExact(config.getBytes(key)) : otherwise;
    }

    Duration duration(String key, Duration otherwise) {
      return has(key) ? config.getDuration(key) : otherwise;
    }

    private boolean has(String key) {
      if (!config.hasPath(key)) {
        return false;
      }
      foundKeys.add(key);
      return true;
    }
  }

  /**
   * Limits for the messages in flight to each follower.
   *
   * @param maxBatchBytes the size of the entries in one message; a larger entry is sent alone
   * @param maxInFlightMessages the number of unacknowledged messages
   * @param maxInFlightBytes the number of unacknowledged bytes at which the leader stops sending
   */
  public record Replication(int maxBatchBytes, int maxInFlightMessages, long maxInFlightBytes) {}

  /** A wait that begins with {@code min} and doubles with each failure, up to {@code max}. */
  public record Backoff(Duration min, Duration max) {
    /**
     * @param earlierFailures the number of consecutive failures before this one
     */
    public Duration delayAfterFailure(int earlierFailures) {
      var wait = min;
      for (var i = 0; i < earlierFailures && wait.compareTo(max) < 0; i++) {
        wait = wait.multipliedBy(2);
      }
      return wait.compareTo(max) < 0 ? wait : max;
    }
  }
}
