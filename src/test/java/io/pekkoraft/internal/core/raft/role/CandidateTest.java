package io.pekkoraft.internal.core.raft.role;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P1;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P4;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.entry;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.preVoteReply;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.refusal;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.requestVote;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.vote;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVote;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

class CandidateTest {
  @Nested
  @DisplayName("Pre-candidates (thesis §9.6)")
  class PreCandidates {

    @Test
    @DisplayName("become candidates in the next term when a quorum would vote for them")
    void becomesACandidate() {
      var peer = given().inTerm(3).preCandidate();
      peer.receives(preVoteReply(P2, Term.of(3)).granting(Term.of(3)));
      assertThat(peer.role()).isEqualTo(Role.CANDIDATE);
      assertThat(peer.term()).isEqualTo(Term.of(4));
    }

    @Test
    @DisplayName("count the reply of a voter that is in an older term")
    void countsAVoterInAnOlderTerm() {
      var peer = given().inTerm(3).preCandidate();
      peer.receives(preVoteReply(P2, Term.of(1)).granting(Term.of(3)));
      assertThat(peer.role()).isEqualTo(Role.CANDIDATE);
    }

    @Test
    @DisplayName("do not count refusals, repeated replies and replies to an older request")
    void countsVotersOnce() {
      var peer = given().inTerm(3).ofPeers(5).preCandidate();
      peer.receives(preVoteReply(P2, Term.of(3)).granting(Term.of(3)));
      peer.receives(preVoteReply(P2, Term.of(3)).granting(Term.of(3)));
      peer.receives(preVoteReply(P3, Term.of(3)).granting(Term.of(2)));
      peer.receives(preVoteReply(P4, Term.of(3)).refusing(Term.of(3)));
      assertThat(peer.role()).isEqualTo(Role.PRE_CANDIDATE);
    }

    @Test
    @DisplayName("become followers if a refusal has a newer term")
    void followsANewerTerm() {
      var peer = given().inTerm(3).preCandidate();
      peer.receives(preVoteReply(P2, Term.of(7)).refusing(Term.of(3)));
      assertThat(peer.role()).isEqualTo(Role.FOLLOWER);
      assertThat(peer.term()).isEqualTo(Term.of(7));
    }

    @Test
    @DisplayName("ignore replies of peers outside of the group")
    void ignoresNonMembers() {
      var peer = given().inTerm(3).preCandidate();
      var nonMember = PeerId.of("non-member");
      peer.receives(
          preVoteReply(nonMember, Term.of(99)).refusing(Term.of(3)),
          preVoteReply(nonMember, Term.of(3)).granting(Term.of(3)));
      assertThat(peer.term()).isEqualTo(Term.of(3));
      assertThat(peer.role()).isEqualTo(Role.PRE_CANDIDATE);
    }

    @Test
    @DisplayName("keep asking without starting a new term while no peer answers")
    void keepsTheTermWhileDisconnected() {
      var peer = given().inTerm(3).preCandidate();
      var timeouts = 10;
      var otherVoters = 2;
      for (var i = 0; i < timeouts; i++) {
        peer.electionTimerExpires();
      }
      assertThat(peer.role()).isEqualTo(Role.PRE_CANDIDATE);
      assertThat(peer.term()).isEqualTo(Term.of(3));
      assertThat(peer.sent(PreVote.class)).hasSizeGreaterThanOrEqualTo(timeouts * otherVoters);
    }

    @Test
    @DisplayName("follow a leader of the same term and handle its message")
    void followsALeader() {
      var peer = given().inTerm(3).preCandidate();
      peer.receives(append(3, P2, at(term(0), index(0)), entry(3, "x")));
      assertThat(peer.role()).isEqualTo(Role.FOLLOWER);
      peer.sends(P2, accepted(P1, Term.of(3), 1));
    }

    @Test
    @DisplayName("may still vote in their term, and then wait for the result")
    void votesForAnother() {
      var peer = given().inTerm(3).preCandidate();
      peer.receives(requestVote(P2, 3, at(term(0), index(0))));
      peer.sends(P2, vote(P1, 3));
      assertThat(peer.role()).isEqualTo(Role.FOLLOWER);
      assertThat(peer.status().votedFor()).contains(P2);
    }

    @Test
    @DisplayName("keep their vote of this term when they become followers again")
    void keepsItsVote() {
      var peer = given().inTerm(3).havingVotedFor(P3).preCandidate();
      peer.receives(append(3, P3, at(term(0), index(0))));
      assertThat(peer.role()).isEqualTo(Role.FOLLOWER);
      peer.receives(requestVote(P2, 3, at(term(9), index(9))));
      peer.sends(P2, refusal(P1, 3));
    }
  }

  @Nested
  @DisplayName("Candidates, beyond Figure 2")
  class Candidates {
    @Test
    @DisplayName("start no further election while their disk is stalled")
    void startsNoElectionWithAStalledDisk() {
      var peer = given().inTerm(3).preCandidate();
      peer.diskStalls();
      peer.winsPreVote();
      for (var i = 0; i < 10; i++) {
        peer.electionTimerExpires();
      }
      assertThat(peer.term()).isEqualTo(Term.of(4));
      peer.sendsNothing();
      peer.diskRecovers();
      peer.electionTimerExpires();
      assertThat(peer.role()).isEqualTo(Role.PRE_CANDIDATE);
    }

    @Test
    @DisplayName("refuse commands without naming a leader")
    void givesNoLeaderHint() {
      var peer = given().candidate();
      assertThat(peer.receivesProposal("x").receiveMessage().getError())
          .isInstanceOfSatisfying(
              NotLeader.class, refusal -> assertThat(refusal.leader()).isEmpty());
    }

    @Test
    @DisplayName("win in a group of one as soon as their own vote is durable, and then commit")
    void winsAloneInAGroupOfOne() {
      var peer = given().ofPeers(1).follower();
      peer.diskStalls();
      peer.electionTimerExpires();
      assertThat(peer.role()).isEqualTo(Role.CANDIDATE);
      peer.diskRecovers();
      assertThat(peer.role()).isEqualTo(Role.LEADER);
      assertThat(peer.commitIndex()).isEqualTo(1);
      var reply = peer.receivesProposal("x");
      assertThat(reply.receiveMessage().getValue()).isEqualTo("x");
    }
  }
}
