package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.List;
import java.util.stream.Stream;

/**
 * Mutants (deliberate mistakes) in membership changes. The prefix {@code own:} marks a guarantee of
 * this library that is not in the paper or the thesis.
 */
final class MembershipMutants {
  private static final String LOST_DISK_TOLERATED =
      "own: a quorum never relies on a peer that has lost its disk";

  private MembershipMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(configurations(), peers()).flatMap(List::stream);
  }

  private static List<Mutant> configurations() {
    return List.of(
        mutant(
            "a configuration takes effect only when it is committed",
            "§6",
            Scenario.REPLACED_PEERS,
            edit(
                "PeerState",
                "return membership.current();",
                "return membership.at(log.committed()).configuration();")),
        mutant(
            "a configuration stays in effect after its entry was truncated",
            "§6",
            Scenario.CHANGE_IN_MINORITY,
            edit("PeerState", "membership.truncatedFrom(appended.first());", "")),
        mutant(
            "a joint configuration is left without waiting for a commit",
            "§6",
            Scenario.REPLACED_PEERS,
            edit(
                "Membership",
                "return current().isJoint() && committed.isAtLeast(version().max(firstOwnIndex))",
                "return current().isJoint()")),
        mutant(
            "a joint configuration is never left",
            "§6",
            Scenario.REPLACED_PEERS,
            edit(
                "LeaderMembership",
                "state.membership().afterJoint(state.log().committed(), replicator.firstOwnIndex())"
                    + ".ifPresent(this::append);",
                "")),
        mutant(
            "a leader starts a change before it has committed an entry of its term",
            "thesis §4.1",
            Scenario.CHANGE_AFTER_ELECTION,
            edit("Membership", "if (!committed.isAtLeast(firstOwnIndex)) {", "if (false) {")),
        mutant(
            "a joint configuration is left when only an earlier entry is committed",
            "§6",
            Scenario.REPLACED_PEERS,
            edit(
                "Membership",
                "return current().isJoint() && committed.isAtLeast(version().max(firstOwnIndex))",
                "return current().isJoint() && committed.isAtLeast(firstOwnIndex)")),
        mutant(
            "in a joint configuration, a majority of the new voters is enough",
            "§6",
            Scenario.CHANGE_IN_MINORITY,
            edit("Configuration", "&& (!isJoint() || Majority.agrees(outgoing, agreeing));", ";"),
            edit(
                "Configuration",
                "return isJoint() ? match.min(Majority.match(outgoing, matchIndexOf)) : match;",
                "return match;")));
  }

  private static List<Mutant> peers() {
    return List.of(
        mutant(
            "acknowledgements of learners count towards a quorum",
            "thesis §4.2.1",
            Scenario.LEARNERS,
            edit(
                "Configuration",
                "var match = Majority.match(voters, matchIndexOf);",
                "var match = Majority.match(union(voters, learners), matchIndexOf);")),
        mutant(
            "a removed leader steps down before its removal is committed",
            "§6",
            Scenario.REMOVED_LEADER,
            edit(
                "Membership",
                "return !current().isVoter(leader) && isCommitted(committed);",
                "return !current().isVoter(leader);")),
        mutant(
            "a removed leader does not step down",
            "§6",
            Scenario.REMOVED_LEADER,
            edit(
                "Leader",
                "return membership.mustStepDown() ? stepDownAfterRemoval() : this;",
                "return this;")),
        mutant(
            "a candidate that is not in the voter's configuration gets no vote",
            "§6",
            Scenario.UNKNOWN_CANDIDATE,
            edit(
                "Role",
                "return mayDepose &&",
                "return !knownPeers().isMember(request.from()) || mayDepose &&")),
        mutant(
            "votes and acknowledgements of another incarnation count towards a quorum",
            LOST_DISK_TOLERATED,
            Scenario.LOST_DISK,
            edit(
                "Configuration",
                "return incarnationOf(peer).map(incarnation::equals).orElse(true);",
                "return true;")),
        mutant(
            "a message of another group is accepted",
            "own: peers ignore messages of other groups",
            Scenario.OTHER_GROUP,
            edit("SenderCheck", "!envelope.group().equals(state.groupId())", "false")),
        mutant(
            "a group is founded without the incarnations of its founders",
            LOST_DISK_TOLERATED,
            Scenario.LOST_DISK,
            edit(
                "GroupFormation",
                "new GroupJoined(newGroup, discoveredFounders())",
                "new GroupJoined(newGroup, founders)"),
            edit(
                "GroupFormation",
                "initialConfiguration.incarnations().get(other)",
                "discoveryRequests.get(other).incarnation()")),
        mutant(
            "a founder does not listen for later members",
            "own: a group is bootstrapped only once",
            Scenario.FOUNDERS_LOSE_DISKS,
            edit("GroupFormation", "? LISTENING_ROUNDS : 0", "? 0 : 0")),
        mutant(
            "a removed founder ignores the answer of a later member",
            "own: a group is bootstrapped only once",
            Scenario.FOUNDERS_LOSE_DISKS,
            edit("GroupFormation", "!founders.contains(other.getKey())", "false")),
        mutant(
            "a duplicate group forgets at a restart that it has stopped",
            "own: a group is bootstrapped only once",
            Scenario.DUPLICATE_GROUP,
            edit("PeerState", "stage(new PeerEvent.GroupForced(identity));", "")),
        mutant(
            "a group that has grown yields to its duplicate",
            "own: a group is bootstrapped only once",
            Scenario.DUPLICATE_GROUP,
            edit(
                "OtherGroupDetector",
                "NewStart.of(state.groupId()).orElse(LogIndex.ZERO)",
                "state.membership().version()")),
        mutant(
            "one node without a leader stops a group of several voters",
            "own: a group is bootstrapped only once",
            Scenario.DUPLICATE_GROUP,
            edit("OtherGroupDetector", "state.otherVoters().isEmpty()", "true")),
        mutant(
            "a removed peer is not notified of its removal",
            "§6",
            Scenario.REMOVAL_NOTICE,
            edit(
                "LeaderMembership",
                "removedPeers.values().forEach(notifier ->",
                "List.copyOf(removedPeers.keySet()).forEach(this::forget); "
                    + "removedPeers.values().forEach(notifier ->"),
            edit("LeaderMembership", "import java.util.Set;", "import java.util.*;")),
        mutant(
            "a learner is promoted on the basis of an old match index, without a new reply",
            LOST_DISK_TOLERATED,
            Scenario.LEARNER_WITHOUT_DISK,
            edit(
                "LeaderMembership",
                "hasAnswered ? followers.match(newVoter) : LogIndex.ZERO,",
                "followers.match(newVoter),")),
        mutant(
            "a new voter is added before it has caught up",
            "thesis §4.2.1",
            Scenario.UNREACHABLE_VOTER,
            edit(
                "LeaderMembership",
                "} else if (verdicts.values().stream().allMatch(Verdict.CAUGHT_UP::equals)) {",
                "} else {"),
            edit("LeaderMembership", "requireQuorum(next, PeerId.setOf());", "")));
  }
}
