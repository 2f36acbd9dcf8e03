package io.pekkoraft.internal.core.raft.rules.read;

import io.pekkoraft.LogIndex;

/**
 * Decides whether a follower lags so much that the leader would answer a read sooner. The decision
 * affects only the latency of a read, because a follower never answers before it has applied the
 * read index.
 */
public final class FollowerLag {
  private final long maxApplyNanos;
  private LogIndex leaderCommit = LogIndex.ZERO;

  /** The follower's commit index at the time {@link #measuredSinceNanos}. */
  private LogIndex measured = LogIndex.ZERO;

  private long measuredSinceNanos;

  /**
   * Creates the measure for one follower.
   *
   * @param maxApplyNanos for how long a committed entry may wait until it is applied
   */
  public FollowerLag(long maxApplyNanos) {
    this.maxApplyNanos = maxApplyNanos;
  }

  /** Records a message in which the leader has named {@code announced} as committed. */
  public void update(LogIndex announced, LogIndex committed, LogIndex applied, long nowNanos) {
    leaderCommit = leaderCommit.max(announced);
    if (applied.isAtLeast(measured)) {
      measured = committed;
      measuredSinceNanos = nowNanos;
    }
  }

  /** Returns true if the follower lacks committed entries, or is late in applying them. */
  public boolean isBehind(LogIndex committed, LogIndex applied, long nowNanos) {
    return leaderCommit.isAfter(committed)
        || (measured.isAfter(applied) && nowNanos - measuredSinceNanos >= maxApplyNanos);
  }
}
