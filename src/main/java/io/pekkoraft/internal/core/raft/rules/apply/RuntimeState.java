package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.CommandContext;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.util.EpochMicros;
import io.pekkoraft.internal.core.raft.rules.log.Stamp;
import io.pekkoraft.internal.core.raft.rules.time.TimerTable;

/**
 * The replicated state that a group keeps for its state machine, besides the sessions. Immutable.
 *
 * @param stamp the time of the last applied entry
 * @param sessionMillis the part of the elapsed time in which the group had a leader. Sessions
 *     expire by it, because a client can't keep its session alive without a leader
 * @param version the version of the state machine that is in effect
 * @param restoredAt see {@link CommandContext#restoredAt()}
 * @param lastPublished the index of the last command that has published values; 0 if none has
 */
public record RuntimeState(
    Stamp stamp,
    long sessionMillis,
    TimerTable timers,
    int version,
    LogIndex restoredAt,
    LogIndex lastPublished) {
  public static final RuntimeState INITIAL =
      new RuntimeState(Stamp.ZERO, 0, TimerTable.EMPTY, 1, LogIndex.ZERO, LogIndex.ZERO);

  /**
   * Advances the time to that of the next entry.
   *
   * @param isSameTerm whether the leader of the previous entry has appended it
   */
  RuntimeState at(Stamp next, boolean isSameTerm) {
    var withLeader = isSameTerm ? next.elapsedMillis() - stamp.elapsedMillis() : 0;
    return new RuntimeState(
        next, sessionMillis + withLeader, timers, version, restoredAt, lastPublished);
  }

  public RuntimeState withTimers(TimerTable changed) {
    return new RuntimeState(stamp, sessionMillis, changed, version, restoredAt, lastPublished);
  }

  public RuntimeState withVersion(int raised) {
    return new RuntimeState(stamp, sessionMillis, timers, raised, restoredAt, lastPublished);
  }

  public RuntimeState withRestoredAt(LogIndex index) {
    return new RuntimeState(stamp, sessionMillis, timers, version, index, lastPublished);
  }

  RuntimeState withLastPublished(LogIndex index) {
    return new RuntimeState(stamp, sessionMillis, timers, version, restoredAt, index);
  }

  CommandContext contextOf(LogIndex index, Term term) {
    return CommandContext.of(index, term)
        .withTimestamp(EpochMicros.instantOfMillis(stamp.wallMillis()))
        .withVersion(version)
        .withRestoredAt(restoredAt);
  }
}
