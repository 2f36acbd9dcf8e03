package io.pekkoraft.internal.core.raft.rules.replication;

import io.pekkoraft.LogIndex;

/**
 * Tracks the log index that a peer must apply before its status reports it as caught up. Comparing
 * with the latest commit index would not work, because in a busy group even a healthy follower is
 * usually a few entries behind.
 *
 * <p>The target is the first commit index that a leader announces after the peer has started.
 * Whenever the peer is far behind, the target moves to the newly announced commit index.
 */
public final class CatchUpTarget {
  private final long lagThreshold;
  private LogIndex target = LogIndex.ZERO;
  private boolean hasTarget;

  /**
   * Creates an instance that has no target until a leader announces a commit index.
   *
   * @param lagThreshold the number of committed but unapplied entries above which the peer counts
   *     as far behind
   */
  public CatchUpTarget(long lagThreshold) {
    this.lagThreshold = lagThreshold;
  }

  /**
   * Records the commit index that the leader announced.
   *
   * @param unappliedEntries the number of entries through {@code committed} that this peer has not
   *     applied. The caller passes {@code Long.MAX_VALUE} while the peer's disk is full, so that
   *     the peer counts as far behind
   */
  public void commitAnnounced(LogIndex committed, long unappliedEntries) {
    if (!hasTarget || unappliedEntries > lagThreshold) {
      hasTarget = true;
      target = committed;
    }
  }

  /**
   * Returns the index that the peer must apply to count as caught up, or {@link LogIndex#ZERO}
   * until a leader has announced a commit index.
   */
  public LogIndex index() {
    return target;
  }
}
