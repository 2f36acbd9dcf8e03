package io.pekkoraft.internal.core.raft.rules.log;

/**
 * The time at which a leader appended a log entry. Storing the time in the log lets all peers use
 * the same time when they apply the entry.
 *
 * <p>To save space, a leader adds a timestamp only to its first entry and then to the first entry
 * of each millisecond. An entry without a timestamp has the same time as the entry before it. An
 * entry that fires a state machine's timer (a command that was scheduled for later) always has a
 * timestamp if the timer was set for a wall-clock instant.
 *
 * @param elapsedMillis the time that the group's successive leaders have measured with their
 *     monotonic clocks, in milliseconds (see {@code ElapsedClock}). The delays of a state machine's
 *     timers and the expiry of client sessions are based on this time. It never decreases from one
 *     entry to the next, and never advances faster than those clocks
 * @param wallMillis the leader's wall-clock time, in milliseconds since 1970. It may jump forward
 *     or backward
 */
public record EntryTimestamp(long elapsedMillis, long wallMillis) {
  public static final EntryTimestamp ZERO = new EntryTimestamp(0, 0);

  static final int BYTES = 2 * Long.BYTES;
}
