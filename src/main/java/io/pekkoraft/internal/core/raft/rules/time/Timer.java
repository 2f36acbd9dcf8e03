package io.pekkoraft.internal.core.raft.rules.time;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;

/**
 * A pending timer.
 *
 * @param startedAt the index of the command that has started it
 * @param deadlineMillis the stamp of that command plus the delay, in the group's elapsed time
 * @param command the serialized command that the timer applies
 */
public record Timer(String name, LogIndex startedAt, long deadlineMillis, Bytes command) {
  /**
   * The first reading of a leader's {@link ElapsedClock} at which the delay has certainly passed.
   * The stamp of the start was rounded down, by up to a millisecond.
   */
  public long dueAtMillis() {
    return deadlineMillis + 1;
  }

  /** The entry that fires this timer. */
  public LogEntry toLogEntry(Term term) {
    return new TimerEntry(name, startedAt).toLogEntry(term);
  }

  /** The size that counts towards the limit of all timers, in bytes. */
  int size() {
    return name.length() + command.size();
  }

  /** Leaves out the command, because equal commands need not have equal bytes. */
  long digest() {
    return (31 * (31L * name.hashCode() + startedAt.value()) + 1) * (2 * deadlineMillis + 1);
  }
}
