package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/** Mutants that break the rules of reads and leases (thesis §6.4). */
final class ReadMutants {
  private ReadMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "a leader answers a read before a quorum has confirmed its leadership",
            "thesis §6.4",
            Scenario.ISOLATED_READ,
            edit(
                "Leader",
                "reads.isFreshEnough(request.consistency(), successorMayTakeOver)",
                "true")),
        mutant(
            "a leader answers a read before an entry of its own term is committed",
            "thesis §6.4",
            Scenario.READ_AT_NEW_LEADER,
            edit(
                "LeaderReads",
                "state.log().committed().max(firstOwnIndex)",
                "state.log().committed()")),
        mutant(
            "a reply to an earlier heartbeat round confirms a later read",
            "thesis §6.4",
            Scenario.LATE_REPLIES,
            edit(
                "ReadIndex",
                "while (isRoundInProgress() && number >= rounds.peekFirst().number()) {",
                "while (isRoundInProgress()) {")),
        mutant(
            "a follower accepts the reply to an older ReadIndex request",
            "thesis §6.4",
            Scenario.DUPLICATE_REPLIES,
            edit(
                "FollowerReads",
                "if (!reads.isRoundInProgress() || reply.number() != reads.lastRound()) {",
                "if (!reads.isRoundInProgress()) {"),
            edit(
                "ReadIndex",
                "while (isRoundInProgress() && number >= rounds.peekFirst().number()) {",
                "while (isRoundInProgress()) {")),
        mutant(
            "a follower answers a read without asking the leader for the read index",
            "thesis §6.4",
            Scenario.FOLLOWER_READ,
            edit(
                "Role",
                "peer.readReplies().isFreshEnough(request.consistency())",
                "request.consistency() instanceof io.pekkoraft.ReadConsistency.Follower")),
        mutant(
            "a follower answers a linearizable read of its own node without a read index",
            "thesis §6.4",
            Scenario.OWN_PEER_READS,
            edit("FollowerReads", "queue(ofOwnNode);", "replies.answer(ofOwnNode);")),
        mutant(
            "a read shares a ReadIndex request that was sent before the read arrived",
            "thesis §6.4",
            Scenario.OWN_PEER_READS,
            edit(
                "ReadIndex",
                "waiting.add(read);",
                "(rounds.isEmpty() ? waiting : rounds.getLast().reads()).add(read);")),
        mutant(
            "a follower answers the linearizable read of a client that is looking for the leader",
            "thesis §6.2",
            Scenario.OWN_PEER_READS,
            edit(
                "OwnPeerRead",
                "read.consistency() == CONSISTENCY",
                "read.consistency().equals(CONSISTENCY)")),
        mutant(
            "a follower that lacks committed entries lets the reads of its node wait",
            "own: a lagging follower does not delay linearizable reads",
            Scenario.OWN_PEER_READS,
            edit("FollowerLag", "leaderCommit.isAfter(committed) ||", "")),
        mutant(
            "a new leader gives a follower its commit index as the read index",
            "thesis §6.4",
            Scenario.LEADER_READS,
            edit(
                "LeaderReads",
                "new FollowerRead(request, readIndex())",
                "new FollowerRead(request, state.log().committed())")),
        mutant(
            "the leader of a replaced cluster gives out a read index",
            "own: a cluster answers no reads after its standby was promoted",
            Scenario.LEADER_READS,
            edit("LeaderReads", "&& !replies.isClusterOutdated()", "")),
        mutant(
            "a peer without a leader answers a stale read whatever the age of its state",
            "thesis §6.4",
            Scenario.READS_WITHOUT_LEADER,
            edit(
                "ReadFreshness",
                "isWithin(reached, stale.maxStaleness(), now);",
                "reached != null;")),
        mutant(
            "a lease starts 50 ms after its heartbeat round begins",
            "thesis §6.4.1",
            Scenario.END_OF_LEASE,
            edit(
                "HeartbeatRounds",
                "confirmedRoundStart = roundStart.getValue();",
                "confirmedRoundStart = roundStart.getValue() + 50_000_000L;")),
        mutant(
            "a follower grants a vote while its leader may still hold a lease",
            "thesis §6.4.1",
            Scenario.LEASE_PROMISE,
            edit("Role", "&& mayHaveActiveLeader() && !request.transfer();", "&& false;")),
        mutant(
            "a lease continues after the leader has started a transfer",
            "thesis §6.4.1",
            Scenario.LEASE_DURING_TRANSFER,
            edit("LeaderReads", "&& !successorMayTakeOver", "")));
  }
}
