package io.pekkoraft.internal.core.raft.rules.membership;

import io.pekkoraft.LogIndex;

/**
 * Decides whether a peer that is about to become a voter (the <em>new voter</em>) has caught up
 * with the leader's log. The leader waits for this before it changes the configuration, because a
 * voter that lags behind could delay commits (thesis §4.2.1).
 *
 * <p>Progress is measured in rounds. A round is complete when the new voter has all entries that
 * were in the leader's log at the start of the round, and the next round then starts. A round is
 * <em>slow</em> if it takes longer than {@link Limits#roundNanos}, which the leader sets to the
 * minimum election timeout. The new voter has caught up if the last completed round was not slow,
 * and the current round is not slow so far.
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
   * The limits within which a new voter must catch up.
   *
   * @param maxRounds the number of slow rounds after which the verdict is {@link Verdict#TOO_SLOW}.
   *     A restart of the snapshot transfer counts as a slow round
   * @param roundNanos the duration above which a round counts as slow, in nanoseconds
   * @param timeoutNanos the time without any progress after which the verdict is {@link
   *     Verdict#TOO_SLOW}, in nanoseconds
   */
  public record Limits(int maxRounds, long roundNanos, long timeoutNanos) {}

  public enum Verdict {
    NOT_YET,
    CAUGHT_UP,
    TOO_SLOW
  }

  /**
   * Creates a monitor and starts the first round.
   *
   * @param last the last index of the leader's log
   * @param now the current time. All times in this class are readings of a monotonic clock, in
   *     nanoseconds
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
      // The snapshot transfer has restarted. Count this as a slow round, so that the number of
      // restarts is limited.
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

  /**
   * Restarts the timeout for progress. The leader normally calls this method while the new voter is
   * waiting for work whose progress is not visible to {@link #check}, such as loading a large
   * snapshot.
   */
  public void keepWaiting(long now) {
    lastProgressNanos = now;
  }

  private boolean isRoundFast(long now) {
    return now - roundStartNanos <= limits.roundNanos();
  }
}
