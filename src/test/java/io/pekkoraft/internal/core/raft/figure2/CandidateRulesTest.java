package io.pekkoraft.internal.core.raft.figure2;

import static io.pekkoraft.testkit.Rpc.index;
import static io.pekkoraft.testkit.Rpc.term;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.testkit.Rpc;
import io.pekkoraft.testkit.Rpc.AppendAccepted;
import io.pekkoraft.testkit.Rpc.AppendEntries;
import io.pekkoraft.testkit.Rpc.PreVote;
import io.pekkoraft.testkit.Rpc.PreVoteReply;
import io.pekkoraft.testkit.Rpc.RequestVote;
import io.pekkoraft.testkit.Rpc.VoteReply;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests the rules for candidates in Figure 2 of the Raft paper (§5.2). */
class CandidateRulesTest extends ProbedGroup {
  @Test
  @DisplayName(
      "1. a candidate asks all other voters only after its new term and its own vote are durable")
  void asksForVotesOnceItsOwnIsDurable() {
    givenPreCandidate(disk(3, 2));
    p1.stallDisk();
    p1.tell(new PreVoteReply(term(3), P2, term(3), true));
    expectNothing();
    p1.resumeDisk();
    assertThat(p1.persisted()).isEqualTo(disk(4, 2).withVote(P1));
    p2.expectMessage(new RequestVote(term(4), P1, index(1), term(2)));
    p3.expectMessage(new RequestVote(term(4), P1, index(1), term(2)));
  }

  @Test
  @DisplayName("2. a candidate becomes leader with the votes of a quorum")
  void winsElection() {
    givenCandidate(disk(3));
    p1.tell(new VoteReply(term(4), P2, true));
    assertThat(p1.status().role()).isEqualTo(Role.LEADER);
  }

  @Test
  @DisplayName("2. a candidate does not count repeated votes, refusals and votes of an older term")
  void countsVotersOnce() {
    var p4 = PeerId.of("p4");
    var ignored = kit.<Rpc>createTestProbe().ref();
    p1 =
        groupOfThree()
            .withProbe(p4, ignored)
            .withProbe(PeerId.of("p5"), ignored)
            .withPersisted(disk(3))
            .spawn(kit.system());
    time.timePasses(ELECTION_TIMEOUT);
    p1.tell(new PreVoteReply(term(3), P2, term(3), true));
    p1.tell(new PreVoteReply(term(3), P3, term(3), true));
    p1.tell(new VoteReply(term(4), P2, true));
    p1.tell(new VoteReply(term(4), P2, true));
    p1.tell(new VoteReply(term(4), P3, false));
    p1.tell(new VoteReply(term(3), p4, true));
    assertThat(p1.status().role()).isEqualTo(Role.CANDIDATE);
  }

  @Test
  @DisplayName("2. a candidate counts its own vote when it is durable")
  void ownVoteWaitsForTheDisk() {
    givenPreCandidate(disk(3));
    p1.stallDisk();
    p1.tell(new PreVoteReply(term(3), P2, term(3), true));
    p1.tell(new VoteReply(term(4), P2, true));
    assertThat(p1.status().role()).isEqualTo(Role.CANDIDATE);
    p1.resumeDisk();
    assertThat(p1.status().role()).isEqualTo(Role.LEADER);
  }

  @Test
  @DisplayName("3. a candidate follows a leader of the same term, and keeps its own vote")
  void followsALeader() {
    givenCandidate(disk(3));
    p1.tell(new AppendEntries(term(4), P2, index(0), term(0), List.of(entry(4, "x")), index(0)));
    assertThat(p1.status().role()).isEqualTo(Role.FOLLOWER);
    p2.expectMessage(new AppendAccepted(term(4), P1, index(1)));
    p1.tell(new RequestVote(term(4), P3, index(9), term(4)));
    p3.expectMessage(new VoteReply(term(4), P1, false));
  }

  @Test
  @DisplayName(
      "a candidate becomes a follower if a request has a newer term, and handles the request")
  void followsANewerTermInARequest() {
    givenCandidate(disk(3));
    p1.tell(new RequestVote(term(9), P2, index(0), term(0)));
    assertThat(p1.status().role()).isEqualTo(Role.FOLLOWER);
    assertThat(p1.persisted()).isEqualTo(disk(9).withVote(P2));
    p2.expectMessage(new VoteReply(term(9), P1, true));
  }

  @Test
  @DisplayName("a candidate becomes a follower if a reply has a newer term")
  void followsANewerTermInAReply() {
    givenCandidate(disk(3));
    p1.tell(new VoteReply(term(9), P2, false));
    assertThat(p1.status().role()).isEqualTo(Role.FOLLOWER);
    assertThat(p1.persisted()).isEqualTo(disk(9));
  }

  @Test
  @DisplayName(
      "4. a candidate becomes a pre-candidate in the same term when the election timer expires")
  void startsOverAfterASplitVote() {
    givenCandidate(disk(3));
    time.timePasses(ELECTION_TIMEOUT);
    p2.expectMessage(new PreVote(term(4), P1, index(0), term(0)));
    assertThat(p1.status().role()).isEqualTo(Role.PRE_CANDIDATE);
    assertThat(p1.persisted()).isEqualTo(disk(4).withVote(P1));
  }
}
