package io.pekkoraft.internal.raft.rules.session;

/**
 * The source of the timestamps that a leader puts into log entries, and by which sessions expire
 * (thesis §6.3). This clock starts at the last timestamp in the log and advances at the rate of the
 * leader's monotonic clock. Wall clocks are not used: a clock that is far ahead could expire all
 * sessions at once, and a clock that is behind could keep them forever. While there is no leader,
 * the time does not advance.
 */
public final class LeaderClock {
  private final long startTimestamp;
  private final long monotonicStartMillis;

  /**
   * Starts the clock when the leader has applied all entries of earlier leaders.
   *
   * @param sessions the leader's session table at that moment
   * @param monotonicStartMillis the leader's monotonic clock at that moment
   */
  public LeaderClock(SessionTable sessions, long monotonicStartMillis) {
    this.startTimestamp = sessions.clock();
    this.monotonicStartMillis = monotonicStartMillis;
  }

  /**
   * The timestamp, in milliseconds, for an entry that is appended at {@code monotonicNowMillis}.
   */
  public long timestampAt(long monotonicNowMillis) {
    return startTimestamp + (monotonicNowMillis - monotonicStartMillis);
  }
}
