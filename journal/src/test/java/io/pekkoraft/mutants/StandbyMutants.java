package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in the standby and its
 * promotion. A standby is a set of data directories that is continuously restored from a cluster's
 * backup archive, and a promotion turns the standby into a new cluster.
 */
final class StandbyMutants {
  private static final String CUT = "own: all directories of a new cluster have the same cut";
  private static final String LOSSLESS = "own: only a forced promotion loses acknowledged writes";
  private static final String ONE = "own: two clusters accept writes only after a warning";
  private static final String DAMAGE = "own: a standby does not promote corrupt files";
  private static final String ERASED = "own: erased data is in no file of a promoted standby";
  private static final String VOTES = "§5.2: a peer does not forget its vote";
  private static final String ERASURE = "own: deleted data leaves a standby by the deadline";

  private static final String ONE_CLUSTER = "own: the directories of a restore form one cluster";

  private StandbyMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "a standby that was killed takes its data for exact",
            CUT,
            JournalScenario.STANDBY,
            edit("StandbyData", "if (!note.written().includes(step.cut()))", "if (false)")),
        mutant(
            "a standby that is behind copies the newest snapshots",
            CUT,
            JournalScenario.SLOW_STANDBY,
            edit("Standby", "followed().snapshotsAt(cut)", "followed().snapshotsAt(tail.end())")),
        mutant(
            "a standby never erases",
            ERASURE,
            JournalScenario.STANDBY,
            edit("StandbyErasure", "if (mark.isEmpty())", "if (true)")),
        mutant(
            "a standby keeps the data before a gap for ever",
            ERASURE,
            JournalScenario.STANDBY,
            edit("StandbyReplay", "erasure.isOverdue(data.cut().time())", "false")),
        mutant(
            "a node finishes although it is beyond the cut",
            CUT,
            JournalScenario.PROMOTION,
            edit("StandbyData", "return !goal.includes(written) ||", "return false &&"),
            edit("StandbyData", "isFilled() && cut.includes(written)", "isFilled()")),
        mutant(
            "a node applies a segment that it has found after the freeze",
            CUT,
            JournalScenario.PROMOTION,
            edit("Standby", "!found.equals(goal) && coordination.isFrozen()", "false")),
        mutant(
            "a restore adopts the unfinished directory of another run",
            ONE_CLUSTER,
            JournalScenario.LOCAL_RESTORE,
            edit("StandbyDirectory", "!found.get().run().equals(run)", "false")),
        mutant(
            "a resumed restore accepts an empty directory in place of a finished one",
            ONE_CLUSTER,
            JournalScenario.LOCAL_RESTORE,
            edit(
                "LocalRestore",
                "earlier.isEmpty() || found != StandbyDirectory.State.EMPTY",
                "true")),
        mutant(
            "a directory that is prepared for one decision is published for another",
            ONE_CLUSTER,
            JournalScenario.LOCAL_RESTORE,
            edit("StandbyDirectory", "!id.equals(cluster.id())", "false")),
        mutant(
            "a resumed restore of the newest state ignores later snapshots of machine groups",
            CUT,
            JournalScenario.LOCAL_RESTORE,
            edit("LocalRestore", "state.snapshots().equals(earlier.snapshots())", "true")),
        mutant(
            "a prepared directory is published without its databases",
            DAMAGE,
            JournalScenario.LOCAL_RESTORE,
            edit("StandbyDirectory", "!cluster.eventGroupsIn(id()).isEmpty()", "false")),
        mutant(
            "a promotion trusts the reports from before the freeze",
            CUT,
            JournalScenario.PROMOTION,
            edit("Promotion", "if (best.filter(Choice::isOfArchive).isEmpty())", "if (false)")),
        mutant(
            "a promotion goes on although the former cluster has resumed",
            LOSSLESS,
            JournalScenario.PROMOTION,
            edit("Promotion", "stops.promote(end, plan.id())", "true")),
        mutant(
            "locks skip their wait after a forced promotion",
            LOSSLESS,
            JournalScenario.PROMOTION,
            edit("Promotion", "!isForced && fencedAt.isPresent() && losses.isEmpty()", "true")),
        mutant(
            "two standbys of one archive are promoted",
            LOSSLESS,
            JournalScenario.PROMOTION,
            edit("ArchivedStops", "id.startsWith(standby + \".\")", "true")),
        mutant(
            "a promotion trusts the server's conditional write",
            ONE,
            JournalScenario.PROMOTION,
            edit("Promotion", "if (!archive.store().honorsConditionalWrites(\"\"))", "if (false)")),
        mutant(
            "a command revokes a promotion that another command relies on",
            ONE,
            JournalScenario.PROMOTION,
            edit("ArchivedStops", "&& decide(nameOf(id, SHARED), NO).equals(NO)", "")),
        mutant(
            "a command removes a fence that a forced command has reported",
            ONE,
            JournalScenario.PROMOTION,
            edit("ArchivedStops", "!text(nameOf(id, SHARED)).equals(Optional.of(NO))", "true")),
        mutant(
            "a forced promotion does not fence through a corrupt archive",
            ONE,
            JournalScenario.PROMOTION,
            edit("Promotion", "&& stops.hasArchive()", "&& offer.state().isPresent()")),
        mutant(
            "a repeated promotion does not ask the archive",
            LOSSLESS,
            JournalScenario.ABANDONED_PROMOTION,
            edit("Promotion", "decision.standingIn(archive)", "ArchivedStops.Standing.HOLDS")),
        mutant(
            "a node carries out a void decision",
            LOSSLESS,
            JournalScenario.ABANDONED_PROMOTION,
            edit(
                "Standby",
                "standingOf(takeover) == ArchivedStops.Standing.VOID",
                "standingOf(takeover) == null")),
        mutant(
            "a decision without a fence outlives `ctl open --force`",
            LOSSLESS,
            JournalScenario.ABANDONED_PROMOTION,
            edit("ArchivedStops", "|| isReopenedAfter(takeover)", "")),
        mutant(
            "a promotion does not wait for a requested erasure",
            ERASED,
            JournalScenario.STANDBY,
            edit("Standby", "!hasErasedFor(decided)", "false")),
        mutant(
            "a standby that follows ignores a requested erasure",
            ERASED,
            JournalScenario.STANDBY,
            edit("StandbyReplay", "isFinal || applied > segment", "isFinal")),
        mutant(
            "a promotion trusts the absence of a later note",
            ERASED,
            JournalScenario.PROMOTION,
            edit("Promotion", "confirmNewest()", "newest()")),
        mutant(
            "a promotion takes a missing note for no erasure",
            ERASED,
            JournalScenario.STANDBY,
            edit("Promotion", ".or(() -> Optional.of(Long.MAX_VALUE))", "")),
        mutant(
            "a node carries out a decision that the archive does not confirm",
            LOSSLESS,
            JournalScenario.ABANDONED_PROMOTION,
            edit("Standby", "isLossless && !coordination.isConfirmationWaived()", "false")),
        mutant(
            "a standby discards a damaged copy that may be the last one",
            "own: a standby keeps the last copy",
            JournalScenario.STANDBY,
            edit("Standby", "plan.end().isEmpty() && !canLoadAgain()", "false")),
        mutant(
            "a standby does not scrub its tables",
            DAMAGE,
            JournalScenario.STANDBY,
            edit("Standby", "scrub.advance(replay.stores())", "false")),
        mutant(
            "a standby is promoted without verifying its tables",
            DAMAGE,
            JournalScenario.STANDBY,
            edit("Standby", "scrub.runLastPass(replay.stores())", "0")),
        mutant(
            "a copy of a standby's directory founds its peers again",
            VOTES,
            JournalScenario.PROMOTION,
            edit("StandbyCoordination", "String.class).equals(token)", "String.class) != null")));
  }
}
