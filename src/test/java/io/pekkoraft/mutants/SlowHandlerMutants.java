package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/** Mutants of the rules that keep a slow state machine from stalling its group. */
final class SlowHandlerMutants {
  private static final String NO_STALL = "own: application code cannot stall Raft";
  private static final String BACKLOG = "own: an apply backlog counts when a leader is chosen";

  private SlowHandlerMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "handlers run on the peer's thread",
            NO_STALL,
            Scenario.BLOCKED_HANDLER,
            edit("PeerSetup", ": environment.handlers();", ": HandlerMode.IN_PLACE;")),
        mutant(
            "a query of an immutable state waits for the commands",
            NO_STALL,
            Scenario.BLOCKED_HANDLER,
            edit("ReadReplies", "if (applier.isStateImmutable() ||", "if (false ||")),
        mutant(
            "a follower applies collected entries only when the next message arrives",
            "own: a follower collects entries only briefly",
            Scenario.COLLECTING_WITHOUT_LEADER,
            edit("ApplyPace", "context.timers().startSingleTimer(APPLY, APPLY, delay);", "")),
        mutant(
            "a read waits while a follower collects entries",
            "own: a single request never waits for a batch to fill",
            Scenario.READ_WHILE_COLLECTING,
            edit("Follower", "if (reads.isPending() && pace.endDelay()) {", "if (false) {")),
        mutant(
            "a read waits for a follower to collect the entries that arrive after it",
            "own: a single request never waits for a batch to fill",
            Scenario.READ_WHILE_COLLECTING,
            edit("Follower", "reads.isPending() || !pace.tryDelay()", "!pace.tryDelay()")),
        mutant(
            "a snapshot is installed while a batch is in flight",
            "own: the state has one owner at a time",
            Scenario.SNAPSHOT_DURING_BATCH,
            edit(
                "Follower",
                "betweenBatches(this::onSnapshotReceiveResult)",
                "stay(this::onSnapshotReceiveResult)")),
        mutant(
            "a follower with a blocked handler accepts entries without limit",
            "own: a backlog needs bounded memory",
            Scenario.BLOCKED_FOLLOWER,
            edit("PeerSnapshots", "|| applier.handlers().commands().isBusy()", "")),
        mutant(
            "a follower with a backlog campaigns as early as the others",
            BACKLOG,
            Scenario.CRASH_WITH_BACKLOG,
            edit("Follower", "&& !features.postponesElection()", "")),
        mutant(
            "a follower with a backlog never campaigns",
            BACKLOG,
            Scenario.ELECTED_WITH_BACKLOG,
            edit("ApplyBacklog", "&& postponedElections++ < MAX_POSTPONED_ELECTIONS", "")),
        mutant(
            "a follower does not report its backlog",
            BACKLOG,
            Scenario.TRANSFER_WITH_BACKLOG,
            edit("ApplyBacklog", "if (applyLoop.hasBacklog() && isReportDue()) {", "if (false) {")),
        mutant(
            "a leader that was elected with a backlog keeps leading",
            BACKLOG,
            Scenario.ELECTED_WITH_BACKLOG,
            edit("LeaderBacklogs", "leader.transfer().start(successor, Cause.APPLY_BACKLOG);", "")),
        mutant(
            "a leader works off its backlog before it transfers leadership",
            BACKLOG,
            Scenario.ELECTED_WITH_BACKLOG,
            edit("LeadershipTransfer", "|| applyLoop.hasBacklog())", ")")));
  }
}
