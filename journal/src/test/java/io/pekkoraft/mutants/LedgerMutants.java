package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes) that break the main guarantees that projections
 * give to an application. They show that the checks of the randomized simulation {@code
 * LedgerChaos} detect a violated guarantee, although these checks see only rows, reads and
 * statuses.
 */
final class LedgerMutants {
  private static final String EXACT =
      "own: a view has each event once, or lists it as skipped, or says that it is incomplete";
  private static final String HONEST = "own: a view is called incomplete only with a cause";
  private static final String CURRENT =
      "own: a read that has waited sees its write, and a lag of 0 means caught up";
  private static final String HOLDS = "DeletionHolds";
  private static final String GAPS = "GapDetector";

  private LedgerMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "ledger: a deletion does not wait for a projection that has read anything",
            EXACT,
            JournalScenario.LEDGERS,
            edit(HOLDS, "hold.processedTo() < offset", "hold.processedTo() == 0")),
        mutant(
            "ledger: a deletion does not wait for a rebuild",
            EXACT,
            JournalScenario.REBUILD_RULES,
            edit("ProjectionHolds", "projection.live()", "List.of(projection)")),
        mutant(
            "ledger: a deletion waits for ever for a paused projection",
            "own: the erasure deadline holds",
            JournalScenario.LONG_PAUSE,
            edit(HOLDS, "deletion > expiredTo", "true")),
        mutant(
            "ledger: a projection passes a gap without a record",
            EXACT,
            JournalScenario.LONG_PAUSE,
            edit("EnvelopeTracker", "recordGap.apply(start)", "sources.recorded()"),
            edit(
                GAPS, "isBehind ? record(instance.key(), 0)", "false ? record(instance.key(), 0)")),
        mutant(
            "ledger: each removed event counts as missed",
            HONEST,
            JournalScenario.LEDGERS,
            edit(
                GAPS,
                "SourceStarts.neededAfter(state, position.feed(), it)",
                "new NeededEvents(position.feed(), 0)")),
        mutant(
            "ledger: an ordinary query gets the events that are held back",
            "own: an entity and an ordinary query never see a deleted event",
            JournalScenario.LEDGERS,
            edit("FeedScan", "!request.isForProjection() && isDeleted(reference)", "false")),
        mutant(
            "ledger: a new owner of slices repeats what the former one has saved",
            EXACT,
            JournalScenario.LEDGERS,
            edit("OwnSlices", "share.after());", "0);")),
        mutant(
            "ledger: an older release overwrites the row of a newer one",
            "own: an older release drops nothing that a newer one has written",
            JournalScenario.SECOND_RELEASE,
            edit("CommitRules", "highestVersion > version", "false")),
        mutant(
            "ledger: a wait ends while the view is behind",
            CURRENT,
            JournalScenario.LEDGERS,
            edit("WaitGoal", "it.processedTo() < Source", "false && 0 < Source")),
        mutant(
            "ledger: a lag is 0 while events wait",
            CURRENT,
            JournalScenario.LEDGERS,
            edit("OffsetInspector", "backlog.isEmpty()", "true")));
  }
}
