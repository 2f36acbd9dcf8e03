package io.pekkoraft.internal.core.raft.figure2;

import static io.pekkoraft.testkit.Rpc.index;
import static io.pekkoraft.testkit.Rpc.term;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.testkit.Rpc.RequestVote;
import io.pekkoraft.testkit.Rpc.VoteReply;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how a peer responds to RequestVote. The numbers in the test names refer to the receiver's
 * rules in Figure 2 of the Raft paper, or to sections of the paper.
 */
class RequestVoteTest extends ProbedGroup {
  @Test
  @DisplayName("1. a request of an older term is refused, and the reply contains the newer term")
  void refusesAnOlderTerm() {
    givenFollower(disk(3));
    p1.tell(new RequestVote(term(2), P2, index(9), term(2)));
    p2.expectMessage(new VoteReply(term(3), P1, false));
    assertThat(p1.persisted()).isEqualTo(disk(3));
  }

  @Test
  @DisplayName(
      "2. a peer that has not voted votes for a candidate whose log is at least as up to date")
  void votesForAnUpToDateLog() {
    givenFollower(disk(3, 1, 2));
    p1.tell(new RequestVote(term(3), P2, index(2), term(2)));
    p2.expectMessage(new VoteReply(term(3), P1, true));
    assertThat(p1.persisted()).isEqualTo(disk(3, 1, 2).withVote(P2));
  }

  @Test
  @DisplayName(
      "§5.2 a peer votes for one candidate per term, and grants that candidate's repeated request")
  void votesOnce() {
    givenFollower(disk(3));
    p1.tell(new RequestVote(term(3), P2, index(0), term(0)));
    p2.expectMessage(new VoteReply(term(3), P1, true));
    p1.tell(new RequestVote(term(3), P3, index(0), term(0)));
    p3.expectMessage(new VoteReply(term(3), P1, false));
    p1.tell(new RequestVote(term(3), P2, index(0), term(0)));
    p2.expectMessage(new VoteReply(term(3), P1, true));
  }

  @Test
  @DisplayName("§5.2 a vote is kept after a restart")
  void keepsItsVoteAfterARestart() {
    givenFollower(disk(3));
    p1.tell(new RequestVote(term(3), P3, index(0), term(0)));
    p3.expectMessage(new VoteReply(term(3), P1, true));
    p1.restart();
    p1.tell(new RequestVote(term(3), P2, index(9), term(3)));
    p2.expectMessage(new VoteReply(term(3), P1, false));
  }

  @Test
  @DisplayName(
      "§5.4.1 a voter refuses a candidate whose log ends in an older term, however long that log"
          + " is")
  void refusesAnOlderLog() {
    givenFollower(disk(3, 1, 1, 2));
    p1.tell(new RequestVote(term(4), P2, index(9), term(1)));
    p2.expectMessage(new VoteReply(term(4), P1, false));
    assertThat(p1.persisted()).isEqualTo(disk(4, 1, 1, 2));
  }

  @Test
  @DisplayName("§5.4.1 a voter refuses a candidate whose log ends in the same term but is shorter")
  void refusesAShorterLog() {
    givenFollower(disk(3, 1, 1, 2));
    p1.tell(new RequestVote(term(4), P2, index(2), term(2)));
    p2.expectMessage(new VoteReply(term(4), P1, false));
  }

  @Test
  @DisplayName(
      "§5.4.1 a voter votes for a candidate whose log ends in a later term, even if that log is"
          + " shorter")
  void grantsALaterLog() {
    givenFollower(disk(3, 1, 1, 2));
    p1.tell(new RequestVote(term(4), P2, index(1), term(3)));
    p2.expectMessage(new VoteReply(term(4), P1, true));
    assertThat(p1.persisted()).isEqualTo(disk(4, 1, 1, 2).withVote(P2));
  }

  @Test
  @DisplayName("a vote is sent only when it is durable")
  void voteWaitsForTheDisk() {
    givenFollower(disk(3));
    p1.stallDisk();
    p1.tell(new RequestVote(term(4), P2, index(0), term(0)));
    expectNothing();
    p1.resumeDisk();
    p2.expectMessage(new VoteReply(term(4), P1, true));
  }
}
