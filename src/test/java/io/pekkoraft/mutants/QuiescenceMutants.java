package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Mutants (deliberate mistakes) in quiescence, the state of an idle group that sends almost no
 * heartbeats. The prefix {@code own:} marks a guarantee of this library that is not in the paper or
 * the thesis.
 */
final class QuiescenceMutants {
  private static final String FEW_MESSAGES = "own: an idle group sends hardly any messages";
  private static final String AVAILABLE = "own: a quiescent group is as available as any other";
  private static final String OLD_REPLIES = "thesis §6.4: old replies do not confirm leadership";

  private QuiescenceMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "a leader continues with heartbeats although all peers agreed to quiesce",
            FEW_MESSAGES,
            Story.QUIESCENT_IDLE,
            edit(
                "internal/core/raft/leader/LeaderQuiescence.java",
                "state = State.QUIESCENT; scheduleCheck();",
                "")),
        mutant(
            "a removed peer wakes the group",
            FEW_MESSAGES,
            Story.QUIESCENT_REMOVED_PEER,
            edit(
                "internal/core/raft/role/Leader.java",
                "if (isMember(from)) { quiescence.wake(); }",
                "quiescence.wake();"),
            edit("internal/core/raft/role/Follower.java", "if (isMember(from)) {", "if (true) {")),
        mutant(
            "a command does not wake a quiescent leader",
            AVAILABLE,
            Story.QUIESCENT_IDLE,
            edit(
                "internal/core/raft/role/Leader.java",
                "awake(this::onPropose)",
                "stay(this::onPropose)")),
        mutant(
            "a quiescent follower ignores that its leader's process has ended",
            AVAILABLE,
            Story.QUIESCENT_CRASHED_LEADER,
            edit(
                "internal/core/raft/role/Follower.java",
                "if (!quiescence.isAboutLeader(report)) {",
                "if (true) {")),
        mutant(
            "a quiescent follower grants pre-votes and votes although its leader is alive",
            "thesis §4.2.3",
            Story.QUIESCENT_ONE_WAY_LINK,
            edit(
                "internal/core/raft/role/Follower.java",
                "return quiescence.assumesLeaderIsAlive() ||",
                "return"),
            edit(
                "internal/core/raft/role/FollowerQuiescence.java",
                "&& assumesLeaderIsAlive()) {",
                "&& false) {")),
        mutant(
            "a quiescent leader ignores messages of peers that are not quiescent",
            AVAILABLE,
            Story.QUIESCENT_COMMAND_TO_FOLLOWER,
            edit(
                "internal/core/raft/role/Leader.java",
                "if (isMember(from)) { quiescence.wake(); }",
                "")),
        mutant(
            "a learner that wakes does not look for its leader",
            AVAILABLE,
            Story.QUIESCENT_LEARNER,
            edit(
                "internal/core/raft/role/Follower.java", "quiescence.wakeOtherVoters(); if", "if")),
        mutant(
            "a quiescent leader answers reads as if a quorum had just replied",
            OLD_REPLIES,
            Story.QUIESCENT_REPLACED_LEADER,
            edit(
                "internal/core/raft/role/Leader.java",
                "if (reads.isFreshEnough(request.consistency(), transfer.successorMayTakeOver()))"
                    + " {",
                "if (quiescence.isQuiescent() || reads.isFreshEnough(request.consistency(),"
                    + " transfer.successorMayTakeOver())) {")),
        mutant(
            "a configuration change that wakes a group is checked before any follower has replied",
            AVAILABLE,
            Story.QUIESCENT_MEMBERSHIP_CHANGE,
            edit(
                "internal/core/raft/leader/LeaderMembership.java",
                "if (quiescence.isAvailabilityUnknown() && deferred.isEmpty()) {",
                "if (false) {")),
        mutant(
            "a quiescent leader ignores that a follower's process has ended",
            AVAILABLE,
            Story.QUIESCENT_LOST_DISK,
            edit(
                "internal/core/raft/leader/LeaderQuiescence.java",
                "if (isQuiescent()) { wake(); }",
                "")),
        mutant(
            "a group becomes quiescent before leadership has returned to the preferred leader",
            "own: leadership returns to the preferred leader",
            Story.QUIESCENT_RETURNED_LEADERSHIP,
            edit(
                "internal/core/raft/role/Leader.java",
                "&& !successors.willReturnLeadership()",
                "")),
        mutant(
            "a leader that wakes counts the quiescent time as silence of its followers",
            AVAILABLE,
            Story.QUIESCENT_SLOW_REPLIES,
            edit(
                "internal/core/raft/leader/Followers.java",
                "new ArrayList<>(silence().entrySet());",
                "new ArrayList<Map.Entry<PeerId, Duration>>(); lastHeardAt.forEach((id, at) ->"
                    + " shortestSilenceFirst.add(Map.entry(id,"
                    + " Duration.ofNanos(leaderContact.clock().now() - at))));")),
        mutant(
            "a group becomes quiescent while a follower lacks an entry",
            FEW_MESSAGES + ", once all followers have the whole log",
            Story.QUIESCENT_LOST_MESSAGE,
            edit("internal/core/raft/role/Leader.java", "&& followers.areAllUpToDate();", ";"),
            edit(
                "internal/core/raft/role/FollowerQuiescence.java",
                "|| !hasCommittedWholeLog",
                "")));
  }
}
