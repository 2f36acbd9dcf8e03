package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Mutants (deliberate mistakes) in stepping down and in leadership transfers. The prefix {@code
 * own:} marks a guarantee of this library that is not in the paper or the thesis.
 */
final class LeadershipMutants {
  private LeadershipMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "a leader that hears from no quorum does not step down",
            "thesis §6.2",
            Scenario.LEADER_WITHOUT_REPLIES,
            edit(
                "Leader",
                "if (hasLostQuorum()) { return become.follower(); }",
                "hasLostQuorum();")),
        mutant(
            "a leader with a stalled disk does not step down",
            "own: a stalled disk causes no outage",
            Scenario.STALLED_DISK,
            edit(
                "DiskStallDetector",
                "(action == Action.CAMPAIGN || action == Action.LEAD)",
                "action == Action.CAMPAIGN"),
            edit(
                "StalledLeaderTransfer",
                "transfer.start(successors.best(voter -> true), Cause.DISK_STALLED);",
                "")),
        mutant(
            "a peer with a stalled disk becomes a candidate",
            "own: a stalled disk causes no outage",
            Scenario.STALLED_DISK,
            edit("DiskStallDetector", "return isStalled &&", "return false &&"),
            edit(
                "StalledLeaderTransfer",
                "private void onCheckDisk(",
                "public boolean forbids(Action action) { return action == Action.LEAD &&"
                    + " detector.isStalled(); } private void onCheckDisk(")),
        mutant(
            "a leadership transfer that times out is never aborted",
            "thesis §3.10",
            Scenario.FAILED_TRANSFER,
            edit(
                "LeadershipTransfer",
                "currentTransfer = Optional.empty(); pending.timedOut(limit);",
                "")),
        mutant(
            "TimeoutNow is sent before the successor has the whole log",
            "thesis §3.10",
            Scenario.TRANSFER,
            edit(
                "LeadershipTransfer",
                "&& replicator.followers().match(successor).equals(lastIndex)",
                "")),
        mutant(
            "a leader steps down for a transfer before its clients have their replies",
            "own: a transfer fails no command",
            Scenario.REPLIES_BEFORE_TRANSFER,
            edit(
                "LeadershipTransfer",
                "&& (applier.lastApplied().equals(lastIndex) "
                    + "|| applyRetry.failedEntry().isPresent() || applyLoop.hasBacklog())",
                "")),
        mutant(
            "a peer with a low priority waits too long for peers with higher priorities to become"
                + " candidates",
            "own: priorities never leave a group without a leader",
            Scenario.PREFERRED_LEADER_ISOLATED,
            edit(
                "ElectionTimeout",
                "return wait.compareTo(max) < 0 ? wait : max;",
                "return wait.multipliedBy(100);")));
  }
}
