package io.pekkoraft.internal.core.raft.rules.time;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.log.EntryTimestamp;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;

/**
 * A timer that a state machine has started and that is still pending. When the timer is due, the
 * leader appends a {@link TimerEntry} to the log, which normally makes all peers apply the timer's
 * command.
 *
 * @param name the name of the timer, which is unique among the group's pending timers
 * @param startedAt the log index of the command that started the timer
 * @param clock the clock on which {@code deadlineMillis} is measured
 * @param command the serialized command that is applied when the timer fires
 */
public record Timer(
    String name, LogIndex startedAt, Clock clock, long deadlineMillis, Bytes command) {
  /**
   * The clock on which a timer's deadline is measured. An {@link EntryTimestamp} contains a reading
   * of both clocks.
   */
  public enum Clock {
    /**
     * The group's elapsed time, a monotonic time that each leader writes into its log entries and
     * that the next leader continues (see {@link ElapsedClock}). The deadline is the timer's delay
     * plus the elapsed time of the log entry whose command started the timer.
     */
    ELAPSED,
    /** The leader's wall clock. The deadline is an instant, in milliseconds since 1970. */
    WALL
  }

  /** Creates a timer whose deadline is measured in the group's elapsed time. */
  public Timer(String name, LogIndex startedAt, long deadlineMillis, Bytes command) {
    this(name, startedAt, Clock.ELAPSED, deadlineMillis, command);
  }

  /**
   * Returns the earliest value of the timer's clock at which a leader may fire the timer. For a
   * deadline in elapsed time, this value is one millisecond after the deadline, because the entry
   * timestamp of the command that started the timer was rounded down.
   */
  public long dueAtMillis() {
    if (clock == Clock.WALL) {
      return deadlineMillis;
    }
    return deadlineMillis + 1;
  }

  /**
   * Returns the number of milliseconds from {@code now} until the deadline. The result is negative
   * if the deadline has passed.
   */
  public long remainingMillis(EntryTimestamp now) {
    return deadlineMillis - readClock(now);
  }

  public boolean isDue(EntryTimestamp now) {
    return readClock(now) >= dueAtMillis();
  }

  private long readClock(EntryTimestamp now) {
    return clock == Clock.WALL ? now.wallMillis() : now.elapsedMillis();
  }

  /** Returns the log entry that fires this timer. The entry contains the timer's command. */
  public LogEntry toLogEntry(Term term) {
    return new TimerEntry(name, startedAt).toLogEntry(term, command);
  }

  /**
   * Returns a log entry that fires this timer but omits its command, for a command that is too
   * large for a log entry. Each peer then applies its own copy of the command.
   */
  public LogEntry toLogEntryWithoutCommand(Term term) {
    return new TimerEntry(name, startedAt).toLogEntryWithoutCommand(term);
  }

  /**
   * Returns the size of the timer: the number of characters in its name plus the number of bytes in
   * its serialized command. This size counts toward the limit on the total size of a group's
   * timers.
   */
  int size() {
    return name.length() + command.size();
  }

  /**
   * Returns a hash of this timer, which is used to check that all peers have the same timers. The
   * hash omits the command, because equal commands may be serialized to different bytes on
   * different peers.
   */
  long digest() {
    var start = 31L * name.hashCode() + startedAt.value();
    return (31 * start + 1 + clock.ordinal()) * (2 * deadlineMillis + 1);
  }
}
