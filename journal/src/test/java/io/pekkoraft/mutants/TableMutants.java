package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in the queries that
 * projection handlers run on the tables of their view, and in large changes, which are commits to a
 * view that do not fit into one Raft command.
 */
final class TableMutants {
  private static final String SERIAL = "own: the instances of a view take effect in a serial order";
  private static final String WHOLE = "own: a large change is seen wholly or not at all";
  private static final String NO_MISS = "own: a scan finds each key of its snapshot";
  private static final String ROWS = "ViewRowReader";
  private static final String RULES = "ProjectionRules";
  private static final String CHANGE = "ViewChange";
  private static final String RANGES = "EmptyRanges";

  private TableMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "view: a commit passes although a range has changed",
            SERIAL,
            JournalScenario.OVERLAPPING_RANGES,
            edit("CommitRules", "allMatch(this::isUnchanged)", "allMatch(any -> true)")),
        mutant(
            "view: a range is checked only by the number of its rows",
            SERIAL,
            JournalScenario.VIEW_CHANGE,
            edit(ROWS, "Math.max(0, revisions.getMax())", "read.newest()")),
        mutant(
            "view: a range is checked only by its newest row",
            SERIAL,
            JournalScenario.VIEW_CHANGE,
            edit(ROWS, "revisions.getCount(), newest", "read.count(), newest")),
        mutant(
            "view: a query misses the changes of earlier envelopes in its transaction",
            SERIAL,
            JournalScenario.OVERLAPPING_RANGES,
            edit(
                "HandlerCall",
                "found.addAll(buffer.changes.find(range, limit, changes::has));",
                "")),
        mutant(
            "view: an update by a query takes its row from an older lookup",
            SERIAL,
            JournalScenario.ROW_BUFFER,
            edit(
                "HandlerCall",
                "isChanged(match.key()) ? valueOf(match.key()) : match.value()",
                "valueOf(match.key())")),
        mutant(
            "view: a read does not wait while a large change is applied",
            WHOLE,
            JournalScenario.LARGE_CHANGES,
            edit("LargeChangeRules", "return isUnfinishedIn(build);", "return false;")),
        mutant(
            "view: a page has parts from before and after a large change",
            WHOLE,
            JournalScenario.LARGE_CHANGES,
            edit("ViewReads", "latest != largeChange.orElse(latest)", "false")),
        mutant(
            "view: a write passes a large change that is half applied",
            WHOLE,
            JournalScenario.VIEW_CHANGE,
            edit(
                RULES,
                "LargeChangeRules.finish(build).orElseGet(() -> rules.decideWrite(write))",
                "rules.decideWrite(write)")),
        mutant(
            "view: an export has the applied part of a large change",
            WHOLE,
            JournalScenario.LARGE_CHANGES,
            edit("ProjectionContent", "whole(projection.name()) .scan(", "scan(")),
        mutant(
            "view: a new writer leaves a large change half applied",
            WHOLE,
            JournalScenario.VIEW_CHANGE,
            edit(CHANGE, "change.put(idKeys.sweepMark(), sweepFrom);", "")),
        mutant(
            "view: the offsets of a large change move before its rows",
            WHOLE,
            JournalScenario.VIEW_CHANGE,
            edit(
                CHANGE,
                "change.followWith(afterCommit);",
                "change.followWith(afterCommit); change.addAll(offsets);")),
        mutant(
            "view: a range of tombstones is proven by a snapshot that lacks an earlier write",
            NO_MISS,
            JournalScenario.EMPTY_RANGES,
            edit(RANGES, "range.watchedSince <= snapshot.atLeast", "true")),
        mutant(
            "view: an older snapshot jumps over keys that were deleted after it",
            NO_MISS,
            JournalScenario.EMPTY_RANGES,
            edit(RANGES, "range.provenAt <= snapshot.atLeast", "range.provenAt != UNPROVEN")));
  }
}
