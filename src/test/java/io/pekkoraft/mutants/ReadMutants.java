package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/** Mistakes about reads and leases. */
final class ReadMutants {
  private ReadMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "a read is answered from the leader's state without a confirmation",
            "thesis §6.4",
            Story.ISOLATED_READ,
            edit(
                "internal/role/Leader.java",
                "if (reads.isFreshEnough(request.consistency(), transfer.successorMayTakeOver()))"
                    + " {",
                "if (true) {")),
        mutant(
                "a read is answered before the leader knows the commit index",
                "thesis §6.4",
                Story.READS,
                edit(
                    "internal/role/LeaderReads.java",
                    "state.log().committed().max(replicator.firstOwnIndex())",
                    "state.log().committed()"))
            .withFirstSeed(16),
        mutant(
            "a read does not wait for a heartbeat round of its own",
            "thesis §6.4",
            Story.LATE_REPLIES,
            edit(
                "internal/read/ReadIndex.java",
                "while (isRoundInProgress() && number >= rounds.peekFirst().number()) {",
                "while (isRoundInProgress()) {")),
        mutant(
            "a follower accepts the reply to an older ReadIndex request",
            "thesis §6.4",
            Story.DUPLICATE_REPLIES,
            edit(
                "internal/role/FollowerReads.java",
                "if (!reads.isRoundInProgress() || reply.number() != reads.round()) {",
                "if (!reads.isRoundInProgress()) {"),
            edit(
                "internal/read/ReadIndex.java",
                "while (isRoundInProgress() && number >= rounds.peekFirst().number()) {",
                "while (isRoundInProgress()) {")),
        mutant(
                "a follower answers from its own state",
                "thesis §6.4",
                Story.READS,
                edit(
                    "internal/role/Follower.java",
                    "if (reads.isFreshEnough(consistency)) {",
                    "if (consistency instanceof ReadConsistency.Follower) {"))
            .withFirstSeed(3),
        mutant(
            "a lease starts 50 ms after its heartbeat round begins",
            "thesis §6.4.1",
            Story.LEASE,
            edit(
                "internal/replication/HeartbeatRounds.java",
                "confirmedRoundStart = began.getValue();",
                "confirmedRoundStart = began.getValue() + 50_000_000L;")),
        mutant(
                "a peer with a leader votes for another peer",
                "thesis §6.4.1",
                Story.RENEWED_LEASE,
                edit(
                    "internal/role/Role.java",
                    "&& mayHaveActiveLeader() && !request.transfer();",
                    "&& false;"))
            .withFirstSeed(15),
        mutant(
            "a lease continues after the leader has started a transfer",
            "thesis §6.4.1",
            Story.LEASE_DURING_TRANSFER,
            edit("internal/role/LeaderReads.java", "&& !mayTransfer", "")));
  }
}
