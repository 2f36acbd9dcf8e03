package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in the recovery of a
 * group that has lost its quorum, and in the operator's repair commands, such as the cleanup of
 * entities.
 */
final class RecoveryMutants {
  private static final String ONE_HISTORY =
      "own: two groups of one history accept writes only after a warning";
  private static final String ANNOUNCED = "own: a recovery loses only what its plan announces";
  private static final String RISING = "own: fencing tokens rise across a recovery";
  private static final String SERVICE = "own: the guide's procedure restores service";
  private static final String EXACT = "own: a repair changes exactly what its preview says";

  private static final String OPERATIONS = "RecoveryOperations";
  private static final String GROUP_CHECK = "RecoveredGroupCheck";
  private static final String LAST_WRITE = "LastCommittedWrite";
  private static final String CLEANUP = "CleanupRun";
  private static final String CALL = "StoreRequest";

  private RecoveryMutants() {}

  static Stream<Mutant> all() {
    return Stream.concat(ofRecovery(), ofRepairs());
  }

  private static Stream<Mutant> ofRecovery() {
    return Stream.of(
        mutant(
            "a recovery goes on although a node that was not named does not answer",
            ONE_HISTORY,
            JournalScenario.OUTDATED_RECOVERY_PLAN,
            edit(OPERATIONS, "if (!unnamed.isEmpty()) {", "if (lost.addAll(unnamed) && false) {")),
        mutant(
            "a data directory that a recovery has given up is used again",
            ONE_HISTORY,
            JournalScenario.LOST_NODES_RETURN,
            edit("DataDirCheck", "known.isAbandoned(dataDir.id())", "false")),
        mutant(
            "a recovery accepts an outdated plan",
            ANNOUNCED,
            JournalScenario.OUTDATED_RECOVERY_PLAN,
            edit(OPERATIONS, "!plan.id().equals(planId)", "false")),
        mutant(
            "a recovery plan promises a later log position than the replica has",
            ANNOUNCED,
            JournalScenario.LAGGING_SURVIVOR,
            edit(
                OPERATIONS,
                "new LogPosition(replica.lastTerm(), replica.lastIndex())",
                "new LogPosition(replica.lastTerm().next().next(), replica.lastIndex())")),
        mutant(
            "a recovery plan promises a later time than the replica has",
            ANNOUNCED,
            JournalScenario.LAGGING_SURVIVOR,
            edit(
                "LastWrites",
                "Instant::ofEpochMilli",
                "millis -> Instant.ofEpochMilli(millis + 10_000)")),
        mutant(
            "a recovery plan shows the time of an uncommitted write",
            ANNOUNCED,
            JournalScenario.DEPOSED_SURVIVOR,
            edit(LAST_WRITE, "details.status().commitIndex()", "details.status().lastIndex()")),
        mutant(
            "a recovery plan takes a batch for committed that may still have been in flight",
            ANNOUNCED,
            JournalScenario.COMMITTED_BATCHES,
            edit(
                LAST_WRITE,
                ">= BatchPipeline.MAX_IN_FLIGHT",
                ">= BatchPipeline.MAX_IN_FLIGHT - 1")),
        mutant(
            "a recovery plan shows no recent time after the replica has restarted",
            ANNOUNCED,
            JournalScenario.DEPOSED_SURVIVOR,
            edit(LAST_WRITE, ">= BatchPipeline.MAX_IN_FLIGHT", ">= Long.MAX_VALUE")),
        mutant(
            "a recovery continues from the replica with the oldest data",
            ANNOUNCED,
            JournalScenario.UNEQUAL_SURVIVORS,
            edit(
                "QuorumRecovery",
                ".orElseThrow(), BY_DATA))",
                ".orElseThrow(), BY_DATA.reversed()))")),
        mutant(
            "a second recovery overlooks the replicas that the first one has stopped",
            SERVICE,
            JournalScenario.FOUNDER_IS_LOST,
            edit(OPERATIONS, "lost.contains(generation.getValue().founder())", "false")),
        mutant(
            "empty seed nodes create a second store although a remaining node contacts them",
            SERVICE,
            JournalScenario.ALL_SEEDS_ARE_EMPTIED,
            edit("PlacementActor", "gossip.storingStranger().isPresent()", "false")),
        mutant(
            "a recovered machine group uses the indexes of its lost entries again",
            RISING,
            JournalScenario.LAGGING_SURVIVOR,
            edit(
                "NewGroup",
                "NewStart.after(journal.highestNumber(), nowMillis)",
                "LogIndex.of(journal.highestNumber() + 2)")),
        mutant(
            "the empty replica of a move waits for a leader that its group can't elect",
            SERVICE,
            JournalScenario.MOVE_WITHOUT_QUORUM,
            edit(GROUP_CHECK, "isMoveTarget && mayErase", "false && mayErase")),
        mutant(
            "the restarted target of a move takes its stored identity for an outdated replica",
            SERVICE,
            JournalScenario.RESTARTED_MOVE_TARGET,
            edit(
                GROUP_CHECK,
                "identity.filter(PeerIdentity::hasGroup).isEmpty() || generation.founder() == 0",
                "identity.isEmpty()")));
  }

  private static Stream<Mutant> ofRepairs() {
    return Stream.of(
        mutant(
            "a cleanup deletes an entity that was written after its preview",
            EXACT,
            JournalScenario.WRITTEN_AFTER_PREVIEW,
            edit(CLEANUP, "entity.version().equals(versions.get(id))", "true")),
        mutant(
            "a cleanup deletes a durable state that was saved after its last check",
            EXACT,
            JournalScenario.WRITTEN_AFTER_PREVIEW,
            edit(CLEANUP, "Optional.of(entity.version())", "Optional.empty()")),
        mutant(
            "a deletion whose reply was lost is reported as skipped",
            EXACT,
            JournalScenario.LOST_REPLY_OF_REPAIR,
            edit(CALL, "request instanceof EventRequest.Fenced || ", "")),
        mutant(
            "an undeletion whose reply was lost is reported as refused",
            EXACT,
            JournalScenario.LOST_REPLY_OF_REPAIR,
            edit(CALL, " || request instanceof EventRequest.Undelete", "")),
        mutant(
            "a cleanup that has deleted some entities is reported to have had no effect",
            EXACT,
            JournalScenario.PARTLY_REJECTED_CLEANUP,
            edit(CLEANUP, "results.size() > 1 || ", "")),
        mutant(
            "a late conflict hides that some snapshots were deleted",
            EXACT,
            JournalScenario.LATE_CONFLICT_OF_CLEANUP,
            edit(CLEANUP, "isDone || planned.size() == 1", "true")),
        mutant(
            "a late conflict hides that an entity was deleted before its reset",
            EXACT,
            JournalScenario.LATE_CONFLICT_OF_CLEANUP,
            edit(CLEANUP, "failedStage(explainReset(id, failure))", "failedStage(failure)")),
        mutant(
            "a cleanup deletes one event more than its preview says",
            EXACT,
            JournalScenario.NEEDED_SNAPSHOT,
            edit(CLEANUP, "lastEvent(entity) + 1,", "lastEvent(entity) + 2,")),
        mutant(
            "a cleanup drops the snapshot that an entity needs to recover",
            EXACT,
            JournalScenario.NEEDED_SNAPSHOT,
            edit("RepairImpact", "needed < firstEvent", "false")),
        mutant(
            "a snapshot of the old event is accepted after its replacement",
            EXACT,
            JournalScenario.SNAPSHOT_OF_REPLACED_EVENT,
            edit("ReplacementRules", "RepairFence.raise(keys, change);", "")));
  }
}
