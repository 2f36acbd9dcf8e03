package io.pekkoraft.internal.core.raft.role;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P1;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.preVoteReply;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.requestVote;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVote;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests how a peer responds to pre-vote requests (thesis §9.6). */
class PreVoteTest {
  /** The default of {@code election-timeout.min}. */
  private static final Duration MIN_ELECTION_TIMEOUT = Duration.ofMillis(150);

  private PreVote preVote(long term, LogPosition last) {
    return new PreVote(P2, Term.of(term), last);
  }

  @Test
  @DisplayName(
      "a voter grants a pre-vote if it would vote for the sender, and does not change its state")
  void grantsWithoutChangingState() {
    var voter = given().inTerm(3).havingVotedFor(P3).withEntriesOfTerms(1).follower();
    voter.receives(preVote(3, at(term(1), index(1))));
    voter.sends(P2, preVoteReply(P1, Term.of(3)).granting(Term.of(3)));
    voter.receives(preVote(8, at(term(1), index(1))));
    voter.sends(P2, preVoteReply(P1, Term.of(3)).granting(Term.of(8)));
    assertThat(voter.term()).isEqualTo(Term.of(3));
    assertThat(voter.status().votedFor()).contains(P3);
    assertThat(voter.written()).isEmpty();
  }

  @Test
  @DisplayName("a voter refuses a pre-vote if the sender's log or term is behind its own")
  void refusesAnOutdatedSender() {
    var voter = given().inTerm(3).withEntriesOfTerms(2).follower();
    voter.receives(preVote(3, at(term(1), index(5))));
    voter.sends(P2, preVoteReply(P1, Term.of(3)).refusing(Term.of(3)));
    voter.receives(preVote(2, at(term(2), index(1))));
    voter.sends(P2, preVoteReply(P1, Term.of(3)).refusing(Term.of(2)));
  }

  @Test
  @DisplayName(
      "a voter refuses pre-votes for the minimum election timeout after a leader's message")
  void refusesWithALeader() {
    var voter = given().inTerm(3).follower();
    voter.receives(append(3, P3, at(term(0), index(0))));
    voter.advanceTime(MIN_ELECTION_TIMEOUT.minusMillis(1));
    voter.receives(preVote(3, at(term(9), index(9))));
    voter.sends(P2, preVoteReply(P1, Term.of(3)).refusing(Term.of(3)));
    voter.advanceTime(Duration.ofMillis(2));
    voter.receives(preVote(3, at(term(9), index(9))));
    voter.sends(P2, preVoteReply(P1, Term.of(3)).granting(Term.of(3)));
  }

  @Test
  @DisplayName(
      "a voter refuses pre-votes for the minimum election timeout after its vote, so that the"
          + " winner has time to send a heartbeat")
  void refusesAfterAVote() {
    var voter = given().inTerm(3).follower();
    voter.receives(requestVote(P3, 4, at(term(0), index(0))));
    voter.advanceTime(MIN_ELECTION_TIMEOUT.minusMillis(1));
    voter.receives(preVote(4, at(term(9), index(9))));
    voter.sends(P2, preVoteReply(P1, Term.of(4)).refusing(Term.of(4)));
    voter.advanceTime(Duration.ofMillis(2));
    voter.receives(preVote(4, at(term(9), index(9))));
    voter.sends(P2, preVoteReply(P1, Term.of(4)).granting(Term.of(4)));
  }

  @Test
  @DisplayName("a voter grants pre-votes soon after its vote if the winner has led and crashed")
  void grantsAfterTheWinnerHasCrashed() {
    var voter = given().inTerm(3).follower();
    voter.receives(requestVote(P3, 4, at(term(0), index(0))));
    voter.receives(append(4, P3, at(term(0), index(0))));
    voter.receivesEndOf(P3);
    voter.receives(preVote(4, at(term(9), index(9))));
    voter.sends(P2, preVoteReply(P1, Term.of(4)).granting(Term.of(4)));
  }

  @Test
  @DisplayName(
      "after a process pause, a voter refuses pre-votes, because a leader's messages may be in"
          + " its mailbox")
  void refusesAfterAPause() {
    var voter = given().inTerm(3).follower();
    voter.receivesNothingFor(Duration.ofMillis(140));
    voter.receives(append(3, P3, at(term(0), index(0))));
    voter.advanceTime(Duration.ofSeconds(1));
    voter.receives(preVote(3, at(term(9), index(9))));
    voter.sends(P2, preVoteReply(P1, Term.of(3)).refusing(Term.of(3)));
  }
}
