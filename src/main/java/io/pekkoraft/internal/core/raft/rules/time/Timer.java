package io.pekkoraft.internal.core.raft.rules.time;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.log.EntryTimestamp;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;

/**
 * A pending timer.
 *
 * @param startedAt the index of the command that has started the timer
 * @param clock the clock on which {@code deadlineMillis} is measured
 * @param command the serialized command that the timer applies
 */
public record Timer(
    String name, LogIndex startedAt, Clock clock, long deadlineMillis, Bytes command) {
  /** The two clocks of a {@link EntryTimestamp}. */
  public enum Clock {
    /** The group's elapsed time. The deadline is the stamp of the starting command plus a delay. */
    ELAPSED,
    /** The leader's wall clock. The deadline is an instant, in milliseconds since 1970. */
    WALL
  }

  /** Creates a timer with a deadline in the group's elapsed time. */
  public Timer(String name, LogIndex startedAt, long deadlineMillis, Bytes command) {
    this(name, startedAt, Clock.ELAPSED, deadlineMillis, command);
  }

  /**
   * The first reading of the timer's clock at which a leader may fire the timer. A delay needs one
   * more millisecond, because the stamp of the starting command was rounded down.
   */
  public long dueAtMillis() {
    if (clock == Clock.WALL) {
      return deadlineMillis;
    }
    return deadlineMillis + 1;
  }

  /** The time from {@code now} until the deadline; negative if the deadline has passed. */
  public long remainingMillis(EntryTimestamp now) {
    return deadlineMillis - readClock(now);
  }

  public boolean isDue(EntryTimestamp now) {
    return readClock(now) >= dueAtMillis();
  }

  private long readClock(EntryTimestamp now) {
    return clock == Clock.WALL ? now.wallMillis() : now.elapsedMillis();
  }

  /** The entry that fires this timer. */
  public LogEntry toLogEntry(Term term) {
    return new TimerEntry(name, startedAt).toLogEntry(term, command);
  }

  /** The entry that fires this timer if its command is too large for an entry. */
  public LogEntry toLogEntryWithoutCommand(Term term) {
    return new TimerEntry(name, startedAt).toLogEntryWithoutCommand(term);
  }

  /** The size that counts towards the limit of all timers, in bytes. */
  int size() {
    return name.length() + command.size();
  }

  /** Leaves out the command, because equal commands need not have equal bytes. */
  long digest() {
    var start = 31L * name.hashCode() + startedAt.value();
    return (31 * start + 1 + clock.ordinal()) * (2 * deadlineMillis + 1);
  }
}
