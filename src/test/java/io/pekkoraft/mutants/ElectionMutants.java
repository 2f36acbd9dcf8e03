package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.List;
import java.util.stream.Stream;

/** Mutants (deliberate mistakes) in the handling of votes and terms. */
final class ElectionMutants {
  private ElectionMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(votes(), terms()).flatMap(List::stream);
  }

  private static List<Mutant> votes() {
    return List.of(
        mutant(
            "a vote is forgotten when a peer steps down in the same term",
            "§5.2",
            Scenario.VOTE_IN_SAME_TERM,
            edit(
                "RoleTransitions",
                "new Follower(peer, this, leader);",
                "new Follower(current == null ? peer : peer.state().forgetVote(peer), this,"
                    + " leader);"),
            edit(
                "PeerState",
                "Term term() {",
                "Peer forgetVote(Peer peer) { termAndVote = new TermAndVote(term(), "
                    + "java.util.Optional.empty()); return peer; } public Term term() {")),
        mutant(
            "a peer votes twice in a term",
            "§5.2",
            Scenario.REQUEST_VOTE,
            edit(
                "TermAndVote",
                "return votedFor.isEmpty() || votedFor.get().equals(candidate);",
                "return true;")),
        mutant(
            "a vote is granted whatever the candidate's log contains",
            "§5.4.1",
            Scenario.REQUEST_VOTE,
            edit(
                "LogPosition",
                "return term.equals(other.term) ?"
                    + " index.isAtLeast(other.index) : term.isNewerThan(other.term);",
                "return true;")),
        mutant(
            "logs are compared only by their length",
            "§5.4.1",
            Scenario.LONG_LOG,
            edit(
                "LogPosition",
                "return term.equals(other.term) ?"
                    + " index.isAtLeast(other.index) : term.isNewerThan(other.term);",
                "return index.isAtLeast(other.index);")),
        mutant(
            "logs are compared only by their last terms",
            "§5.4.1",
            Scenario.REQUEST_VOTE,
            edit(
                "LogPosition",
                "return term.equals(other.term) ?"
                    + " index.isAtLeast(other.index) : term.isNewerThan(other.term);",
                "return !other.term.isNewerThan(term);")),
        mutant(
            "a candidate counts duplicate votes of the same voter",
            "§5.2",
            Scenario.MINORITY,
            edit("VoteTally", "granted.add(voter);", "count++;"),
            edit(
                "VoteTally",
                "return configuration.isQuorum(granted);",
                "return count > configuration.voters().size() / 2;"),
            edit(
                "VoteTally",
                "private final Configuration",
                "private int count; private final Configuration")),
        mutant(
            "a refused vote counts as granted",
            "§5.2",
            Scenario.OVERLAPPING_ELECTIONS,
            edit(
                "Candidate",
                "return reply.granted() ? count(reply.from()) : this;",
                "return count(reply.from());")),
        mutant(
            "a vote of an older term counts",
            "§5.2",
            Scenario.OVERLAPPING_ELECTIONS,
            edit(
                "Role",
                "|| message instanceof PreVoteReply",
                "|| message instanceof PreVoteReply || message instanceof PeerMessage.VoteReply")),
        mutant(
            "a quorum is one peer too small",
            "§5",
            Scenario.CHAOS,
            edit("Configuration", "return peers.size() / 2 + 1;", "return peers.size() / 2;")),
        mutant(
            "a vote is sent before it is durable",
            "§5.2",
            Scenario.CHAOS,
            edit(
                "Role",
                "outbox.sendWhenDurable(request.from(), reply);",
                "outbox.sendNow(request.from(), reply);")),
        mutant(
            "a candidate requests votes before its own vote is durable",
            "§5.2",
            Scenario.CHAOS,
            edit(
                "Candidate",
                "outbox.sendWhenDurable(other, request)",
                "outbox.sendNow(other, request)")),
        mutant(
            "a peer forgets its vote when it restarts",
            "§5.2",
            Scenario.REQUEST_VOTE,
            edit("RecoveredState", "votedFor = Optional.of(vote.candidate());", "")));
  }

  private static List<Mutant> terms() {
    return List.of(
        mutant(
            "a follower ignores that its leader's process has stopped",
            "own: an election begins soon after the leader's process has stopped",
            Scenario.RESTARTED_LEADER,
            edit("LeaderWatch", "handlers.add(PeerDown.class, this::onPeerDown);", "")),
        mutant(
            "a newer term without a vote is not persisted",
            "§5.1",
            Scenario.OLD_TERM,
            edit("PeerState", "stage(new TermStarted(newer));", "")),
        mutant(
            "only a follower accepts a newer term",
            "§5.1",
            Scenario.REPLY_OF_NEWER_TERM,
            edit(
                "Role",
                "if (message.term().isNewerThan(state.term())) {",
                "if (message.term().isNewerThan(state.term())"
                    + " && name() == io.pekkoraft.admin.RaftStatus.Role.FOLLOWER) {")),
        mutant(
            "entries of a leader of an older term are accepted",
            "§5.1",
            Scenario.APPEND_ENTRIES,
            edit(
                "Role",
                "|| message instanceof PreVoteReply",
                "|| message instanceof PreVoteReply || message instanceof"
                    + " PeerMessage.AppendEntries")),
        mutant(
            "a peer becomes a candidate without a pre-vote",
            "thesis §9.6",
            Scenario.ISOLATED_FOLLOWER,
            edit("PreCandidate", "return count(state.id());", "return become.candidate(false);")),
        mutant(
            "a pre-vote is granted while there is a leader",
            "thesis §4.2.3",
            Scenario.ONE_WAY_LINK,
            edit("Role", "!wouldDisrupt &&", "")),
        mutant(
            "a heartbeat does not restart the election timer",
            "§5.2",
            Scenario.WITHOUT_FAULTS,
            edit(
                "Follower",
                "peer.leaderContact().heard(from); electionTimer.restart();",
                "peer.leaderContact().heard(from);")),
        mutant(
            "a new leader appends no entry of its own term",
            "§8",
            Scenario.NEW_LEADER,
            edit(
                "Leader",
                "scheduleHeartbeat();"
                    + " replicator.append(features.firstEntry(LogEntry.noOp(term)));",
                "scheduleHeartbeat();")));
  }
}
