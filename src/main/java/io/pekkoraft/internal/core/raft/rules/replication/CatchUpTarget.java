package io.pekkoraft.internal.core.raft.rules.replication;

import io.pekkoraft.LogIndex;

/**
 * The index that a peer has to apply before it counts as caught up. The target is the first commit
 * index that a leader announces after the peer has started. While the peer is far behind, the
 * target moves to each newly announced commit index.
 */
public final class CatchUpTarget {
  private final long lagThreshold;
  private LogIndex target = LogIndex.ZERO;
  private boolean hasTarget;

  /**
   * @param lagThreshold the number of committed but unapplied entries above which the peer is far
   *     behind
   */
  public CatchUpTarget(long lagThreshold) {
    this.lagThreshold = lagThreshold;
  }

  /**
   * Records the commit index that the leader announced.
   *
   * @param unappliedEntries the number of entries through {@code committed} that this peer has not
   *     applied
   */
  public void commitAnnounced(LogIndex committed, long unappliedEntries) {
    if (!hasTarget || unappliedEntries > lagThreshold) {
      hasTarget = true;
      target = committed;
    }
  }

  /** The index to apply; {@link LogIndex#ZERO} until a leader has announced a commit index. */
  public LogIndex index() {
    return target;
  }
}
