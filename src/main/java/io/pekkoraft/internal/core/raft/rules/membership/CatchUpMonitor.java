package io.pekkoraft.internal.core.raft.rules.membership;

import io.pekkoraft.LogIndex;

/**
 * Decides whether a new voter has caught up with the log. A peer must catch up before it becomes a
 * voter, because a voter that lags behind could delay commits (thesis §4.2.1). The leader
 * replicates the log to the new voter in rounds. Each round ends at the index at which the log
 * ended when the round began. The peer has caught up once a round takes no longer than an election
 * timeout, provided that the following round has not exceeded that time yet.
 */
public final class CatchUpMonitor {
  private final Limits limits;
  private LogIndex roundEndIndex;
  private long roundStartNanos;
  private long lastProgressNanos;
  private LogIndex lastMatched = LogIndex.ZERO;
  private double lastSnapshotFraction;
  private int slowRounds;
  private boolean wasLastRoundFast;

  /**
   * The limits within which a new voter has to catch up.
   *
   * @param maxRounds the number of slow rounds at which the verdict is {@link Verdict#TOO_SLOW}; a
   *     restarted snapshot transfer counts as a slow round
   * @param roundNanos the duration above which a round is slow, in nanoseconds
   * @param timeoutNanos the time without progress after which the verdict is {@link
   *     Verdict#TOO_SLOW}, in nanoseconds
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
    this.roundEndIndex = last;
    this.roundStartNanos = now;
    this.lastProgressNanos = now;
  }

  /**
   * Records the progress of the new voter, and returns whether it has caught up, needs more time or
   * is too slow.
   *
   * @param matched the index through which the new voter's log is known to equal the leader's
   * @param snapshotFraction the fraction of a snapshot that the new voter has received, from 0 to 1
   * @param last the last index of the leader's log
   */
  public Verdict check(LogIndex matched, double snapshotFraction, LogIndex last, long now) {
    if (!matched.equals(lastMatched) || snapshotFraction != lastSnapshotFraction) {
      lastProgressNanos = now;
    }
    if (snapshotFraction < lastSnapshotFraction && !matched.isAfter(lastMatched)) {
      // The snapshot transfer has restarted. Counting a slow round limits the number of restarts.
      slowRounds++;
    }
    lastSnapshotFraction = snapshotFraction;
    lastMatched = matched;
    if (matched.isAtLeast(roundEndIndex)) {
      wasLastRoundFast = isRoundFast(now);
      if (!wasLastRoundFast) {
        slowRounds++;
      }
      roundEndIndex = last;
      roundStartNanos = now;
    }
    if (wasLastRoundFast && isRoundFast(now)) {
      return Verdict.CAUGHT_UP;
    }
    return slowRounds >= limits.maxRounds() || now - lastProgressNanos > limits.timeoutNanos()
        ? Verdict.TOO_SLOW
        : Verdict.NOT_YET;
  }

  /** Records progress that neither the log nor the received part of a snapshot shows. */
  public void keepWaiting(long now) {
    lastProgressNanos = now;
  }

  private boolean isRoundFast(long now) {
    return now - roundStartNanos <= limits.roundNanos();
  }
}
