package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in projections and in the
 * views (read models) that they fill. The mutants are detected by scenarios on simulated nodes, or
 * by unit tests.
 */
final class ViewMutants {
  private static final String FOLD = "own: a view is the fold of the events up to its offsets";
  private static final String INDEX = "own: a complete index has exactly the rows of its view";
  private static final String SKIPS = "own: a projection lists what it skips, or is incomplete";
  private static final String SKIP_RULES = "SkipRules";
  private static final String OFFSETS = "KnownOffsets";
  private static final String BESIDE = "own: work beside the events never stops the events";
  private static final String RETIRED =
      "own: deleted events wait for each instance that is not retired, visibly";
  private static final String ROW_CODEC = "RowCodec";
  private static final String COMMITS = "CommitRules";

  private ViewMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "projection: a commit passes although its offset has moved",
            FOLD,
            JournalScenario.RIVAL_INSTANCES,
            edit(COMMITS, "offset.revision() != before.revision() + 1", "false")),
        mutant(
            "projection: the commit of a rival counts as an earlier attempt",
            FOLD,
            JournalScenario.RIVAL_INSTANCES,
            edit(COMMITS, "offset.equals(before)", "offset.revision() == before.revision()")),
        mutant(
            "projection: the last record of a partition is processed again",
            FOLD,
            JournalScenario.PARTITIONS,
            edit(
                OFFSETS,
                "next.longValue() <= last.longValue()",
                "next.longValue() < last.longValue()")),
        mutant(
            "projection: a run adopts a rival's offset while its own records wait for their commit",
            FOLD,
            JournalScenario.PARTITIONS,
            edit(OFFSETS, "(isCommitted || !isExact)", "true")),
        mutant(
            "projection: a run goes on although the offset of a partition was set",
            FOLD,
            JournalScenario.PARTITIONS,
            edit(OFFSETS, "offset.run() == 0", "false")),
        mutant(
            "projection: a commit passes although a row has changed",
            FOLD,
            JournalScenario.RIVAL_INSTANCES,
            edit(
                COMMITS,
                "read.revision() != revisionOf(read.key())",
                "(read.revision() == 0) != (revisionOf(read.key()) == 0)")),
        mutant(
            "projection: a row that was read as absent is not checked",
            FOLD,
            JournalScenario.RIVAL_INSTANCES,
            edit(
                COMMITS,
                "read.revision() != revisionOf(read.key())",
                "read.revision() != 0 && read.revision() != revisionOf(read.key())")),
        mutant(
            "projection: a run counts as the only writer although another has written",
            FOLD,
            JournalScenario.RIVAL_INSTANCES,
            edit(COMMITS, "run == view.lastWriter()", "true")),
        mutant(
            "projection: the only writer does not look for the index entries of a row",
            INDEX,
            JournalScenario.RIVAL_INSTANCES,
            edit(COMMITS, "!view.indexes().mayHaveEntries()", "true")),
        mutant(
            "projection: the changes of a failed handler are committed",
            FOLD,
            JournalScenario.RIVAL_INSTANCES,
            edit(
                "RowBuffer",
                "if (thrown.isPresent()) {",
                "if (thrown.isPresent()) { changes.putAll(call.changes);")),
        mutant(
            "projection: the skip of a view is not recorded",
            SKIPS,
            JournalScenario.SKIPPING_RIVALS,
            edit("ViewProcessing", "run.skips.addEach(skipped, skip.get());", "")),
        mutant(
            "projection: an event is skipped with the part that has the same offset",
            SKIPS,
            JournalScenario.INTAKE,
            edit("EnvelopeTracker", "it.ofEarlier() != offset", "true")),
        mutant(
            "projection: a run with many pending envelopes counts as idle",
            FOLD,
            JournalScenario.INTAKE,
            edit(
                "EnvelopeTracker",
                "lastCommitted.get() >= lastAccepted.get()",
                "pending.isEmpty()")),
        mutant(
            "projection: the skip of a handler is not recorded",
            SKIPS,
            JournalScenario.SKIPPING_RIVALS,
            edit("HandlerProcessing", "run.skips.add(one, it)", "{}")),
        mutant(
            "projection: a view passes an unreadable event without a record",
            SKIPS,
            JournalScenario.UNREADABLE_EVENT,
            edit(
                "ViewWriter",
                "offsets, skips, Optional.of(transaction)",
                "offsets, List.of(), Optional.of(transaction)")),
        mutant(
            "projection: a skip is recorded before an offset passes it",
            SKIPS,
            JournalScenario.UNREADABLE_EVENT,
            edit("RunSkips", "it.getKey() <= reached", "true")),
        mutant(
            "projection: a skip beyond the bound of the list is forgotten",
            SKIPS,
            JournalScenario.SKIP_LIST,
            edit(SKIP_RULES, "summary = summary.plusUnlisted(1);", "")),
        mutant(
            "projection: a view does not show that its offset was set by hand",
            SKIPS,
            JournalScenario.SKIP_LIST,
            edit(SKIP_RULES, "summary = summary.moved();", "")),
        mutant(
            "projection: an envelope is skipped because the store is unavailable",
            "own: a strategy skips an envelope only for a fault of its own",
            JournalScenario.RECOVERY_RULE,
            edit(
                "RecoveryRule",
                "noneMatch(RecoveryRule::isFaultOfOthers)",
                "noneMatch(any -> false)")),
        mutant(
            "projection: a commit of an earlier generation passes",
            FOLD,
            JournalScenario.MISSED_REBUILD,
            edit("ProjectionRules", "!build.is(commit.buildNumber())", "false")),
        mutant(
            "projection: a repeated commit is decided anew",
            FOLD,
            JournalScenario.LOST_COMMIT_REPLY,
            edit(COMMITS, "repeated++;", "")),
        mutant(
            "projection: a changed row keeps its old index entry",
            INDEX,
            JournalScenario.RIVAL_INSTANCES,
            edit(
                COMMITS,
                "batch.delete(keys.indexEntry(indexKey, key));",
                "if (row.isEmpty()) { batch.delete(keys.indexEntry(indexKey, key)); }")),
        mutant(
            "projection: a backfill indexes the former value of a rewritten row",
            INDEX,
            JournalScenario.NEW_INDEX,
            edit(COMMITS, "row.revision() != revisionOf(row.key())", "revisionOf(row.key()) == 0")),
        mutant(
            "projection: an index stays complete when a row is written without it",
            INDEX,
            JournalScenario.NEW_INDEX,
            edit(COMMITS, "view = view.declaring(transaction.indexes(), revision);", "")),
        mutant(
            "index: a function that throws in the backfill keeps all new indexes unfilled",
            BESIDE,
            JournalScenario.FAILED_INDEX,
            edit(ROW_CODEC, "id -> true", "id -> false")),
        mutant(
            "index: a failed step of the backfill ends the run",
            BESIDE,
            JournalScenario.FAILED_BACKFILL,
            edit(
                "ProjectionRun",
                "onExecutor(() -> upkeep(state))",
                "failingRun(onExecutor(() -> upkeep(state)))")),
        mutant(
            "index: a failed index stops the event that writes the row",
            BESIDE,
            JournalScenario.FAILED_INDEX,
            edit(ROW_CODEC, "indexFailures::mayFail", "id -> false")),
        mutant(
            "index: an index counts as complete although it has failed on a row",
            INDEX,
            JournalScenario.FAILED_INDEX_RULES,
            edit(COMMITS, "failedRows.merge(id, 1L, Long::sum)", "{}")),
        mutant(
            "index: the backfill of a new index breaks an index in use",
            BESIDE,
            JournalScenario.FAILED_INDEX_RULES,
            edit(COMMITS, ".filter(before::isComplete);", ".filter(id -> false);")),
        mutant(
            "index: a corrected release does not fill a failed index",
            INDEX,
            JournalScenario.FAILED_INDEX_RULES,
            edit("RegistrationRules", "ids.stream().anyMatch(view.indexes()::hasFailed)", "false")),
        mutant(
            "retire: an instance that starts again stays retired",
            RETIRED,
            JournalScenario.RETIREMENT_RULES,
            edit("InstanceRules", "before.withGivenUp(false)", "before")),
        mutant(
            "retire: a late request retires an instance that has started again",
            RETIRED,
            JournalScenario.RETIREMENT_RULES,
            edit(
                "InstanceRules",
                "state.offsetOf(request.key()).revision() != request.basedOn()",
                "false")),
        mutant(
            "retire: slices are given up although others of their type are read",
            RETIRED,
            JournalScenario.RETIREMENT_RULES,
            edit(
                "SourcePositions", "it -> types.contains(it.feed().inAllSlices())", "it -> false")),
        mutant(
            "retire: a view that lacks the events of a retired instance counts as complete",
            FOLD,
            JournalScenario.RETIRED_INSTANCE,
            edit("DeletionDiagnosis", "lacksEvents ? Gap.ACCEPTED : Gap.NONE", "Gap.NONE")),
        mutant(
            "retire: the status has no problem while a stopped instance holds deletions",
            RETIRED,
            JournalScenario.RETIRED_INSTANCE,
            edit("ProjectionProblems", "status.heldBack().isEmpty() || idle.isEmpty()", "true")),
        mutant(
            "projection: a reservation holds no other instance back",
            "own: each instance of a projection makes progress",
            JournalScenario.SLOW_INSTANCE,
            edit(COMMITS, "other.blocks(own, now)", "false")),
        mutant(
            "projection: a commit may precede its events in the order",
            "own: a restored view is not ahead of the restored events",
            JournalScenario.VIEW_WITH_SLOW_CLOCK,
            edit("ClockedCalls", "node.clock().latest()", "0")),
        mutant(
            "projection: an offset is stored although its handler has failed",
            "own: a projection processes each event at least once",
            JournalScenario.RIVAL_INSTANCES,
            edit(
                "HandlerProcessing",
                "Optional.ofNullable(ExceptionCauses.unwrapped(failure))",
                "Optional.empty()")));
  }
}
