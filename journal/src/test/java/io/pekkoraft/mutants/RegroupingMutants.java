package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in regrouping, which
 * rewrites the data of the event store for a different number of Raft groups.
 */
final class RegroupingMutants {
  private static final String SAME_DATA = "own: new groups have exactly the data of the old ones";
  private static final String ONE_ORDER = "own: readers see one order across a regrouping";
  private static final String DIVISION = "Regrouping";
  private static final String REWRITE = "GroupRewrite";
  private static final String OPENING = "RegroupedGroupSetup";

  private RegroupingMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "regrouping empties a new group for each old one",
            SAME_DATA,
            JournalScenario.GROUP_REWRITE,
            edit(REWRITE, "regrouping.sourcesOf(group).get(0) == source", "true")),
        mutant(
            "regrouping does not flush what it has set aside",
            ONE_ORDER,
            JournalScenario.GROUP_REWRITE,
            edit(REWRITE, "staged.flush();", "")),
        mutant(
            "regrouping omits deletions",
            SAME_DATA,
            JournalScenario.REGROUPING,
            edit(DIVISION, "part -> part.delete(key)", "part -> {}")),
        mutant(
            "regrouping forgets the fenced nodes",
            SAME_DATA,
            JournalScenario.REGROUPING,
            edit(OPENING, "fenced = fenced.with(source.fenced);", "")),
        mutant(
            "regrouping forgets the last offset",
            ONE_ORDER,
            JournalScenario.REGROUPING,
            edit(OPENING, "putLastOffset(changes, end)", "putLastOffset(changes, 0)")),
        mutant(
            "regrouping forgets the promised watermarks",
            ONE_ORDER,
            JournalScenario.REGROUPING,
            edit(OPENING, "highest(it -> it.ceiling)", "0")));
  }
}
