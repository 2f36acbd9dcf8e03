package io.pekkoraft.internal.common.util;

import java.time.Duration;

/**
 * Limits of peers and clients that applications cannot set. The simulator and the tests lower them,
 * so that short runs reach them.
 *
 * @param maxApplyBatch the number of entries that a peer applies before it handles other messages
 * @param replication limits for the messages in flight to a follower
 * @param maxPendingBytes the total size of a leader's commands without a reply, unless one command
 *     may be larger
 * @param maxPendingReads the number of reads without a reply at each peer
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

  private static final int KIB = 1024;
  private static final int MIB = 1024 * KIB;

  public static final InternalLimits DEFAULT =
      new InternalLimits(
          /* maxApplyBatch= */ 1024,
          new Replication(128 * KIB, 64, 4 * MIB),
          /* maxPendingBytes= */ 64 * MIB,
          /* maxPendingReads= */ 16_384,
          /* maxWriteBytes= */ 4 * MIB,
          /* snapshotMinEntries= */ 1000,
          /* snapshotRetryAfter= */ Duration.ofSeconds(5),
          new SnapshotTransferLimits(64 * KIB, MIB, 10),
          /* pinBytes= */ 1024 * MIB,
          /* removalNoticeHeartbeats= */ 10,
          /* sessionMaxInFlight= */ 1024,
          /* clientMaxInFlight= */ 512,
          /* clientMaxPending= */ 16_384,
          /* clientResendAfter= */ Duration.ofSeconds(1),
          /* maxTimeoutExtension= */ 8,
          new Backoff(Duration.ofMillis(200), Duration.ofSeconds(2)));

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
