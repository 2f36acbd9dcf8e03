package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/** Mutants (deliberate mistakes) in changing the number of groups. */
final class RegroupingMutants {
  private static final String ONE_WRITER = "own: a slice never has two writers";
  private static final String SAME_DATA = "own: new groups have exactly the data of the old ones";
  private static final String ONE_ORDER = "own: readers see one order across a regrouping";
  private static final String UNNOTICED = "own: a regrouping ends, and fails no request";
  private static final String RULES = "internal/eventstore/writer/RegroupingRules.java";
  private static final String SESSION = "internal/eventstore/writer/WriterSession.java";
  private static final String REGROUPER = "internal/eventstore/regroup/Regrouper.java";
  private static final String OPENING = "internal/eventstore/schema/Opening.java";
  private static final String COPY = "internal/eventstore/replica/ReplicaCopy.java";
  private static final String READER = "internal/eventstore/reader/FeedReader.java";

  private RegroupingMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "regrouping: a sealed group writes",
            ONE_WRITER,
            Story.SPLIT_AND_MERGE,
            edit(SESSION, "kind() == GroupState.Kind.OPEN", "kind() != GroupState.Kind.FILLING")),
        mutant(
            "regrouping: an outdated table lifts a seal",
            ONE_WRITER,
            Story.OUTDATED_TABLE,
            edit(RULES, "grouping.step() <= state.step()", "grouping.step() == state.step()")),
        mutant(
            "regrouping: the table switches without the final copy",
            SAME_DATA,
            Story.SPLIT_AND_MERGE,
            edit(REGROUPER, ".filter(round -> round.seal() == grouping.step())", ""),
            edit(RULES, "positionOf(source).seal() == change.seal()", "true")),
        mutant(
            "regrouping: a part is stored that does not continue the copy",
            SAME_DATA,
            Story.FORMER_REGROUPER,
            edit(RULES, "!part.from().equals(positionOf(source))", "false")),
        mutant(
            "regrouping: the copy omits deletions",
            SAME_DATA,
            Story.SPLIT_AND_MERGE,
            edit(
                "internal/eventstore/schema/Regrouping.java",
                "changes.forEach(this::put, this::delete);",
                "changes.forEach(this::put, key -> {});")),
        mutant(
            "regrouping: the copy omits the deletions beyond its position",
            SAME_DATA,
            Story.COPIES,
            edit(
                COPY,
                "changes::delete",
                "key -> { if (isBefore(key, nextKey)) { changes.delete(key); } }")),
        mutant(
            "regrouping: the new groups forget the fenced nodes",
            SAME_DATA,
            Story.SPLIT_AND_MERGE,
            edit(OPENING, "fenced = fenced.with(source.fenced);", "")),
        mutant(
            "regrouping: the new groups open below the floor",
            ONE_ORDER,
            Story.CLOCKS_AT_SWITCH,
            edit(OPENING, "raiseCeiling(floor)", "raiseCeiling(0)")),
        mutant(
            "regrouping: a reader does not join the new groups",
            ONE_ORDER,
            Story.SPLIT_AND_MERGE,
            edit(
                "internal/eventstore/reader/Readers.java",
                "started.forEach(FeedReader::leaveGroups);",
                "started.clear();")),
        mutant(
            "regrouping: a reader repeats its entries in the new groups",
            ONE_ORDER,
            Story.SPLIT_AND_MERGE,
            edit(READER, "var rest = rest();", "var rest = query;")),
        mutant(
                "regrouping: a current query gets a new end",
                ONE_ORDER,
                Story.SPLIT_AND_MERGE,
                edit(READER, "var hasEnd = deliveredOffset != 0;", "var hasEnd = false;"))
            .withFirstSeed(10),
        mutant(
            "regrouping: a write does not follow into the new groups",
            UNNOTICED,
            Story.SPLIT_AND_MERGE,
            edit(
                "internal/eventstore/client/EventRouter.java",
                "call.request instanceof IdRequest",
                "false")),
        mutant(
            "regrouping: a leader that can't save the table keeps its group",
            UNNOTICED,
            Story.OUTDATED_LEADER,
            edit(
                "internal/placement/node/PlacementActor.java",
                "transferLeadershipsIfOutdated(next);",
                "")),
        mutant(
            "regrouping: a cancellation leaves the seal",
            UNNOTICED,
            Story.CANCELLED_AT_SEAL,
            edit(RULES, "!mustBeSealed && !mayServe", "!mustBeSealed")));
  }
}
