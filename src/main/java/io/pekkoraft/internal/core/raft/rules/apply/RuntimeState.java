package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.CommandContext;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.util.EpochMicros;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.raft.rules.log.EntryTimestamp;
import io.pekkoraft.internal.core.raft.rules.time.TimerTable;

/**
 * The replicated state that the library maintains on behalf of a state machine, apart from the
 * client sessions. It includes the group's time, the pending timers (commands that are scheduled
 * for later) and the state machine version. The {@link Applier} updates this state as it applies
 * entries, and snapshots store it next to the application's state. Instances are immutable.
 *
 * @param stamp the timestamp of the last applied entry
 * @param sessionMillis the time for which the log shows that the group has had a leader, in
 *     milliseconds, as measured by the leaders' monotonic clocks. Session expiry is based on this
 *     time, because a client cannot keep its session alive while there is no leader
 * @param version the version of the state machine under which commands are currently applied
 * @param restoredAt normally the index at which the group last started over, for example after a
 *     restore from a backup or a recovery from a lost quorum, or 0 if it never has (see {@link
 *     CommandContext#restoredAt()})
 * @param notifications the latest values that commands have published to subscribers. How many a
 *     peer keeps depends on its settings
 * @param hasLegacyRules true if the next commands were appended to the log by a leader that ran
 *     release 0.3.0 of this library, and must therefore be applied by the rules of that release
 * @param formatVersion the group's {@linkplain FormatVersions format version}, which only a {@code
 *     FORMAT} entry raises. The peers store and send nothing that requires a newer version
 * @param differences the findings about states that differ. They may differ between peers
 */
public record RuntimeState(
    EntryTimestamp stamp,
    long sessionMillis,
    TimerTable timers,
    int version,
    LogIndex restoredAt,
    NotificationBuffer notifications,
    boolean hasLegacyRules,
    int formatVersion,
    KnownDifferences differences) {
  public static final RuntimeState INITIAL =
      new RuntimeState(
          EntryTimestamp.ZERO,
          0,
          TimerTable.EMPTY,
          1,
          LogIndex.ZERO,
          NotificationBuffer.EMPTY,
          false,
          FormatVersions.OF_0_4_0,
          KnownDifferences.NONE);

  /**
   * Returns a copy whose time is advanced to the timestamp of the next entry.
   *
   * @param isSameTerm true if the next entry has the same term as the previous entry. The time
   *     between the two entries is added to {@code sessionMillis} only in that case, because the
   *     group may have been without a leader between two terms
   */
  RuntimeState at(EntryTimestamp next, boolean isSameTerm) {
    var withLeader = isSameTerm ? next.elapsedMillis() - stamp.elapsedMillis() : 0;
    return new RuntimeState(
        next,
        sessionMillis + withLeader,
        timers,
        version,
        restoredAt,
        notifications.agedBetween(stamp.elapsedMillis(), next.elapsedMillis()),
        hasLegacyRules,
        formatVersion,
        differences);
  }

  public RuntimeState withTimers(TimerTable changed) {
    return new RuntimeState(
        stamp,
        sessionMillis,
        changed,
        version,
        restoredAt,
        notifications,
        hasLegacyRules,
        formatVersion,
        differences);
  }

  public RuntimeState withVersion(int raised) {
    return new RuntimeState(
        stamp,
        sessionMillis,
        timers,
        raised,
        restoredAt,
        notifications,
        hasLegacyRules,
        formatVersion,
        differences);
  }

  /** Also drops the published values, because their indexes belong to the former log. */
  public RuntimeState withRestoredAt(LogIndex index) {
    return new RuntimeState(
        stamp,
        sessionMillis,
        timers,
        version,
        index,
        NotificationBuffer.startingAfter(lastPublished()),
        hasLegacyRules,
        formatVersion,
        differences);
  }

  /** Returns the index of the last command that published values, or 0 if there is none. */
  public LogIndex lastPublished() {
    return notifications.lastPublished();
  }

  public RuntimeState withNotifications(NotificationBuffer changed) {
    return new RuntimeState(
        stamp,
        sessionMillis,
        timers,
        version,
        restoredAt,
        changed,
        hasLegacyRules,
        formatVersion,
        differences);
  }

  public RuntimeState withLegacyRules(boolean inEffect) {
    return new RuntimeState(
        stamp,
        sessionMillis,
        timers,
        version,
        restoredAt,
        notifications,
        inEffect,
        formatVersion,
        differences);
  }

  public RuntimeState withFormatVersion(int raised) {
    return new RuntimeState(
        stamp,
        sessionMillis,
        timers,
        version,
        restoredAt,
        notifications,
        hasLegacyRules,
        raised,
        differences);
  }

  public RuntimeState withDifferences(KnownDifferences changed) {
    return new RuntimeState(
        stamp,
        sessionMillis,
        timers,
        version,
        restoredAt,
        notifications,
        hasLegacyRules,
        formatVersion,
        changed);
  }

  CommandContext contextOf(LogIndex index, Term term) {
    var context =
        CommandContext.of(index, term)
            .withTimestamp(EpochMicros.instantOfMillis(stamp.wallMillis()));
    // Most groups keep the defaults, and then need no further copies.
    return version == context.version() && restoredAt.equals(context.restoredAt())
        ? context
        : context.withVersion(version).withRestoredAt(restoredAt);
  }
}
