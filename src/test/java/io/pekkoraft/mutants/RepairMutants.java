package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/** Mutants (deliberate mistakes) in the repair of peers that have lost data. */
final class RepairMutants {
  private static final String RULE = "own: lost data is repaired";

  private RepairMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "an incomplete peer votes",
            RULE,
            Scenario.LOST_END,
            edit(
                "DataLoss",
                "case VOTE, CAMPAIGN -> isIncomplete;",
                "case VOTE -> false; case CAMPAIGN -> isIncomplete;")),
        mutant(
            "an incomplete peer becomes a candidate",
            RULE,
            Scenario.LOST_END,
            edit(
                "DataLoss",
                "case VOTE, CAMPAIGN -> isIncomplete;",
                "case VOTE -> isIncomplete; case CAMPAIGN -> false;")),
        mutant(
            "a peer without its snapshot keeps its newer log to itself",
            RULE,
            Scenario.ONLY_LOG_WITHOUT_STATE,
            edit("FollowerRepair", "mayBeInterimLeader.getAsBoolean()", "false")),
        mutant(
            "a repair is not recorded in the journal",
            RULE,
            Scenario.LOST_END,
            edit("DataLoss", "state.stage(new Completeness(true, journalLoss));", "")),
        mutant(
            "an incomplete peer acknowledges entries before it has a repair barrier",
            RULE,
            Scenario.FORGOTTEN_TERM,
            edit("Follower", "if (features.forbids(Action.ACKNOWLEDGE)) {", "if (false) {")),
        mutant(
            "a leader announces a repair barrier that is not committed",
            RULE,
            Scenario.FORGOTTEN_TERM,
            edit("LeaderRepairs", "state.log().committed().isAtLeast(barrier.index())", "true")),
        mutant(
            "a leader uses an old entry as the repair barrier",
            RULE,
            Scenario.FORGOTTEN_TERM,
            edit(
                "LeaderRepairs",
                "replicator.append(LogEntry.noOp(state.term()))",
                "state.log().committed()")),
        mutant(
            "a repair ends before the log contains the barrier",
            RULE,
            Scenario.CRASH_DURING_REPAIR,
            edit("FollowerRepair", "&& state.log().contains(barrier.get())", "")),
        mutant(
            "an incomplete peer forgets a loss that its leader has found",
            RULE,
            Scenario.CRASH_DURING_REPAIR,
            edit("DataLoss", "state.stage(new Completeness(false, journalLoss));", "")),
        mutant(
            "a leader does not repair a follower that runs on an old copy",
            RULE,
            Scenario.REPAIR_WHILE_IDLE,
            edit("LeaderRepairs", "checkRejection(reply);", "")),
        mutant(
            "a peer applies entries before its lost snapshot is repaired",
            RULE,
            Scenario.LOST_SNAPSHOTS,
            edit("ApplyLoop", "state.needsSnapshot() ||", "")));
  }
}
