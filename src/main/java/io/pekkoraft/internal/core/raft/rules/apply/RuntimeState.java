package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.CommandContext;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.util.EpochMicros;
import io.pekkoraft.internal.core.raft.rules.log.EntryTimestamp;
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
 * @param hasLegacyRules whether the next commands were accepted by a leader of release 0.3.0, and
 *     must therefore be applied by the rules of that release
 */
public record RuntimeState(
    EntryTimestamp stamp,
    long sessionMillis,
    TimerTable timers,
    int version,
    LogIndex restoredAt,
    LogIndex lastPublished,
    boolean hasLegacyRules) {
  public static final RuntimeState INITIAL =
      new RuntimeState(
          EntryTimestamp.ZERO, 0, TimerTable.EMPTY, 1, LogIndex.ZERO, LogIndex.ZERO, false);

  /**
   * Advances the time to that of the next entry.
   *
   * @param isSameTerm whether the leader of the previous entry has appended it
   */
  RuntimeState at(EntryTimestamp next, boolean isSameTerm) {
    var withLeader = isSameTerm ? next.elapsedMillis() - stamp.elapsedMillis() : 0;
    return new RuntimeState(
        next,
        sessionMillis + withLeader,
        timers,
        version,
        restoredAt,
        lastPublished,
        hasLegacyRules);
  }

  public RuntimeState withTimers(TimerTable changed) {
    return new RuntimeState(
        stamp, sessionMillis, changed, version, restoredAt, lastPublished, hasLegacyRules);
  }

  public RuntimeState withVersion(int raised) {
    return new RuntimeState(
        stamp, sessionMillis, timers, raised, restoredAt, lastPublished, hasLegacyRules);
  }

  public RuntimeState withRestoredAt(LogIndex index) {
    return new RuntimeState(
        stamp, sessionMillis, timers, version, index, lastPublished, hasLegacyRules);
  }

  RuntimeState withLastPublished(LogIndex index) {
    return new RuntimeState(
        stamp, sessionMillis, timers, version, restoredAt, index, hasLegacyRules);
  }

  public RuntimeState withLegacyRules(boolean inEffect) {
    return new RuntimeState(
        stamp, sessionMillis, timers, version, restoredAt, lastPublished, inEffect);
  }

  CommandContext contextOf(LogIndex index, Term term) {
    return CommandContext.of(index, term)
        .withTimestamp(EpochMicros.instantOfMillis(stamp.wallMillis()))
        .withVersion(version)
        .withRestoredAt(restoredAt);
  }
}
