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
                "internal/core/raft/role/Leader.java",
                "if (hasLostQuorum()) { return become.follower(); }",
                "hasLostQuorum();")),
        mutant(
            "a leader with a stalled disk does not step down",
            "own: a stalled disk causes no outage",
            Scenario.STALLED_DISK,
            edit(
                "internal/core/raft/feature/disk/DiskStallDetector.java",
                "(action == Action.CAMPAIGN || action == Action.LEAD)",
                "action == Action.CAMPAIGN"),
            edit(
                "internal/core/raft/feature/disk/StalledLeaderTransfer.java",
                "transfer.start(successors.best(voter -> true), Cause.DISK_STALLED);",
                "")),
        mutant(
            "a peer with a stalled disk becomes a candidate",
            "own: a stalled disk causes no outage",
            Scenario.STALLED_DISK,
            edit(
                "internal/core/raft/feature/disk/DiskStallDetector.java",
                "return isStalled &&",
                "return false &&"),
            edit(
                "internal/core/raft/feature/disk/StalledLeaderTransfer.java",
                "private void onCheckDisk(",
                "public boolean forbids(Action action) { return action == Action.LEAD &&"
                    + " detector.isStalled(); } private void onCheckDisk(")),
        mutant(
            "a leadership transfer that times out is never aborted",
            "thesis §3.10",
            Scenario.FAILED_TRANSFER,
            edit(
                "internal/core/raft/leader/LeadershipTransfer.java",
                "currentTransfer = Optional.empty(); pending.timedOut(limit);",
                "")),
        mutant(
            "TimeoutNow is sent before the successor has the whole log",
            "thesis §3.10",
            Scenario.TRANSFER,
            edit(
                "internal/core/raft/leader/LeadershipTransfer.java",
                "&& replicator.followers().match(successor).equals(lastIndex)",
                "")),
        mutant(
            "a leader steps down for a transfer before its clients have their replies",
            "own: a transfer fails no command",
            Scenario.REPLIES_BEFORE_TRANSFER,
            edit(
                "internal/core/raft/leader/LeadershipTransfer.java",
                "&& (applier.lastApplied().equals(lastIndex) "
                    + "|| applyRetry.failedEntry().isPresent())",
                "")),
        mutant(
            "a peer with a low priority waits too long for peers with higher priorities to become"
                + " candidates",
            "own: priorities never leave a group without a leader",
            Scenario.PREFERRED_LEADER_ISOLATED,
            edit(
                "internal/core/common/settings/ElectionTimeout.java",
                "return wait.compareTo(max) < 0 ? wait : max;",
                "return wait.multipliedBy(100);")));
  }
}
