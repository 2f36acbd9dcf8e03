package io.pekkoraft.internal.membership;

import io.pekkoraft.LogIndex;

/**
 * Decides whether a new voter has caught up with the log. As a voter, a peer that lags behind could
 * delay commits (thesis §4.2.1). The leader replicates the log to the new voter in rounds. Each
 * round ends at the index at which the log ended when the round began. The peer has caught up once
 * a round takes no longer than an election timeout.
 */
public final class CatchUpMonitor {
  private final Limits limits;
  private LogIndex roundEnd;
  private long roundStart;
  private long lastProgress;
  private LogIndex lastMatched = LogIndex.ZERO;
  private double lastSnapshotShare;
  private int slowRounds;
  private boolean keptPace;

  /**
   * @param maxRounds the number of slow rounds after which the peer is too slow; a snapshot
   *     transfer that starts again counts as a slow round
   * @param roundNanos the longest duration of a round for a peer that keeps up, in nanoseconds
   * @param timeoutNanos the longest time without any progress, in nanoseconds
   */
  public record Limits(int maxRounds, long roundNanos, long timeoutNanos) {}

  public enum Verdict {
    NOT_YET,
    CAUGHT_UP,
    TOO_SLOW
  }

  /**
   * @param last the last index of the leader's log
   * @param now the current time; all times in this class are nanoseconds of a monotonic clock
   */
  public CatchUpMonitor(LogIndex last, long now, Limits limits) {
    this.limits = limits;
    this.roundEnd = last;
    this.roundStart = now;
    this.lastProgress = now;
  }

  /**
   * @param matched the index through which the new voter's log is known to equal the leader's
   * @param snapshotShare the fraction of a snapshot that the new voter has received, from 0 to 1
   * @param last the last index of the leader's log
   */
  public Verdict check(LogIndex matched, double snapshotShare, LogIndex last, long now) {
    if (!matched.equals(lastMatched) || snapshotShare != lastSnapshotShare) {
      lastProgress = now;
    }
    if (snapshotShare < lastSnapshotShare && !matched.isAfter(lastMatched)) {
      slowRounds++; // Without a limit, the snapshot transfer could restart forever.
    }
    lastSnapshotShare = snapshotShare;
    lastMatched = matched;
    if (matched.isAtLeast(roundEnd)) {
      keptPace = isRoundShort(now);
      if (!keptPace) {
        slowRounds++;
      }
      roundEnd = last;
      roundStart = now;
    }
    if (keptPace && isRoundShort(now)) {
      return Verdict.CAUGHT_UP;
    }
    return slowRounds >= limits.maxRounds() || now - lastProgress > limits.timeoutNanos()
        ? Verdict.TOO_SLOW
        : Verdict.NOT_YET;
  }

  private boolean isRoundShort(long now) {
    return now - roundStart <= limits.roundNanos();
  }
}
