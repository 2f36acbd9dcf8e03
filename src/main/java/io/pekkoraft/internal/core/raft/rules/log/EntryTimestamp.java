package io.pekkoraft.internal.core.raft.rules.log;

/**
 * The time at which a leader has appended an entry. A leader stamps its first entry, and then only
 * the first entry of each millisecond. An entry without a stamp has the time of the entry before
 * it. The entry that fires a timer with an instant always has a stamp.
 *
 * @param elapsedMillis the group's elapsed time, by which timers fire and sessions expire. It never
 *     decreases along a log, and never advances faster than the leaders' monotonic clocks
 * @param wallMillis the leader's wall clock, in milliseconds since 1970. It may jump
 */
public record EntryTimestamp(long elapsedMillis, long wallMillis) {
  public static final EntryTimestamp ZERO = new EntryTimestamp(0, 0);

  static final int BYTES = 2 * Long.BYTES;
}
