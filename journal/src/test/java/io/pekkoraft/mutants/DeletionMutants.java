package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in the code that retains
 * deleted events until the projections have processed them.
 */
final class DeletionMutants {
  private static final String WAIT = "own: a projection gets deleted events, or reports a gap";
  private static final String HIDDEN = "own: only a projection sees a deleted event";
  private static final String DEADLINE = "own: an erasure counts from the deletion";

  private DeletionMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "a deletion asks no projection",
            WAIT,
            JournalScenario.HELD_EVENTS,
            edit("DeletionRules", "kept = Optional.of(event);", "")),
        mutant(
            "projections that were read before a deletion release it",
            WAIT,
            JournalScenario.HELD_EVENTS,
            edit("DeletionHolds", "deletion > knownTo ||", "")),
        mutant(
            "a rebuild holds nothing back before its instances start",
            WAIT,
            JournalScenario.HELD_EVENTS,
            edit(
                "ProjectionHolds",
                "RebuildRules.unreadParts(projection)",
                "List.<io.pekkoraft.internal.store.Feed>of()")),
        mutant(
            "a rebuild forgets the tags whose instances have not started again",
            WAIT,
            JournalScenario.HELD_EVENTS,
            edit("SourcePositions", "!state.formerSources().isEmpty()", "false")),
        mutant(
            "a sweep leaves no trace for a projection that is behind",
            WAIT,
            JournalScenario.HELD_EVENTS,
            edit("DeletionRules", "change.addAll(raisedMarks);", "")),
        mutant(
            "a query shows the events that are held back",
            HIDDEN,
            JournalScenario.HELD_EVENTS,
            edit("FeedScan", "|| mayHave(Keys.HOLD_MARKS)", "")),
        mutant(
            "a new leader forgets the events that are held back",
            DEADLINE,
            JournalScenario.SWEEPER,
            edit("WriterSession", "handover.holdsEvents()", "false")),
        mutant(
            "the erasure of held events counts from their sweep",
            DEADLINE,
            JournalScenario.SWEEPER,
            edit("DeletionRules", "micros / 1000", "0")));
  }
}
