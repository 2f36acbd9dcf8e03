package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists {@link Mutant}s (deliberate mistakes that a test must detect) for each rule that the
 * disaster recovery simulation checks. For example, a failover to a standby cluster must lose no
 * more data than its command reports.
 */
final class DisasterMutants {
  private static final String ONE = "own: two clusters accept writes only after a warning";
  private static final String REPORT = "own: a failover loses no more than its command reports";
  private static final String ERASURE = "own: erased data does not return with a planned failover";
  private static final String RISING = "own: fencing tokens and offsets rise in a successor";
  private static final String SERVICE = "own: the guide's procedure restores service";

  private DisasterMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "an open node ignores a forced promotion",
            ONE,
            JournalScenario.FORCED_FAILOVER,
            edit(
                "DurableWriteGate",
                "state() != State.OPEN || hasUsedArchive.getAsBoolean()",
                "state() != State.OPEN")),
        mutant(
            "a promotion trusts the final segment of a cluster that was opened again",
            REPORT,
            JournalScenario.REOPENED_CLUSTER,
            edit("ArchivedStops", ".filter(it -> !hasResumed(newest))", ""),
            edit(
                "ArchivedStops",
                "&& decide(outcomeOf(end.stop()), recorded).equals(recorded)",
                "")),
        mutant(
            "a forced promotion reports a time that is too late",
            REPORT,
            JournalScenario.FORCED_FAILOVER,
            edit(
                "ArchiveCut",
                "Instant.ofEpochMilli(end.millis())",
                "Instant.ofEpochMilli(end.millis() + 900)")),
        mutant(
            "a machine group is reported as of the end of its copy",
            REPORT,
            JournalScenario.BUSY_MACHINE_GROUP,
            edit("MachineCopies", "Optional.of(began)", "Optional.of(ended)")),
        mutant(
            "a planned promotion ignores the erasures of the former cluster",
            ERASURE,
            JournalScenario.FAILOVER_AFTER_ERASURE,
            edit("Promotion", "losses.isEmpty() ? lastErasure()", "false ? lastErasure()")),
        mutant(
            "a restored machine group continues at the index of its snapshot",
            RISING,
            JournalScenario.RESTORE_INTO_OTHER_GROUPS,
            edit(
                "RestoredSnapshot",
                "NewStart.afterBackup(highestSaved, saved.toEpochMilli(), now.toEpochMilli())",
                "LogIndex.of(highestSaved + 1)")),
        mutant(
            "a restored cluster takes its offsets only from its own clock",
            RISING,
            JournalScenario.SUCCESSOR_WITH_SLOW_CLOCKS,
            edit(
                "StagedGroups",
                "store.write(WriterHandover.raiseCeiling(Math.max(atLeast, own)));",
                "")),
        mutant(
            "ctl open --force leaves the promotion in the archive",
            SERVICE,
            JournalScenario.SECOND_FAILOVER,
            edit("OrderlyStop", "stops.abandonPromotions();", "")));
  }
}
