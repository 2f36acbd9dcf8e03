package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.LogIndex;

/**
 * Estimates for how long committed entries wait until they are applied. The number of waiting
 * entries would not tell, because a command may take a microsecond or a minute.
 *
 * <p>One entry at a time is measured: the last one that was committed when the previous measurement
 * ended.
 */
public final class BacklogAge {
  private boolean isMeasuring;
  private LogIndex measured = LogIndex.ZERO;
  private long sinceNanos;
  private long previousNanos;

  /** Records the progress of a peer that is applying entries. */
  public void update(LogIndex applied, LogIndex committed, long nowNanos) {
    if (!committed.isAfter(applied)) {
      reset();
    } else if (!isMeasuring || applied.isAtLeast(measured)) {
      previousNanos = isMeasuring ? nowNanos - sinceNanos : 0;
      isMeasuring = true;
      measured = committed;
      sinceNanos = nowNanos;
    }
  }

  /** Records that the peer has caught up, or has stopped applying for another reason. */
  public void reset() {
    isMeasuring = false;
  }

  public long nanos(long nowNanos) {
    return isMeasuring ? Math.max(previousNanos, nowNanos - sinceNanos) : 0;
  }
}
