package io.pekkoraft.internal.replication;

import io.pekkoraft.LogIndex;

/**
 * The index that a peer has to apply before it counts as caught up. It is the first commit index
 * that a leader announces after the peer's start. While the peer is far behind, each newly
 * announced commit index replaces it.
 */
public final class CatchUpTarget {
  private final long lagThreshold;
  private LogIndex target = LogIndex.ZERO;
  private boolean heard;

  /**
   * @param lagThreshold a peer that has to apply more committed entries than this has fallen far
   *     behind
   */
  public CatchUpTarget(long lagThreshold) {
    this.lagThreshold = lagThreshold;
  }

  /**
   * Records the commit index that the leader announced.
   *
   * @param toApply the number of entries through {@code committed} that this peer has not applied
   */
  public void heard(LogIndex committed, long toApply) {
    if (!heard || toApply > lagThreshold) {
      heard = true;
      target = committed;
    }
  }

  /** The index to apply; {@link LogIndex#ZERO} until a leader has been heard from. */
  public LogIndex index() {
    return target;
  }
}
