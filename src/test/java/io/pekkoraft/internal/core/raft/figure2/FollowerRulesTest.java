package io.pekkoraft.internal.core.raft.figure2;

import static io.pekkoraft.testkit.Rpc.index;
import static io.pekkoraft.testkit.Rpc.term;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.testkit.Rpc.AppendAccepted;
import io.pekkoraft.testkit.Rpc.AppendEntries;
import io.pekkoraft.testkit.Rpc.PreVote;
import io.pekkoraft.testkit.Rpc.RequestVote;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests the rules in Figure 2 of the Raft paper that apply to all roles, and the rules for
 * followers.
 */
class FollowerRulesTest extends ProbedGroup {
  private static final Duration LESS_THAN_A_TIMEOUT = Duration.ofMillis(149);

  @Test
  @DisplayName("a restarted peer has its term, vote and log, but has committed and applied nothing")
  void startsFromItsDisk() {
    givenFollower(disk(3, 1, 2).withVote(P3));
    p1.tell(new AppendEntries(term(3), P3, index(2), term(2), List.of(), index(2)));
    assertThat(p1.status().commitIndex()).isEqualTo(index(2));
    p1.restart();
    var status = p1.status();
    assertThat(status.term()).isEqualTo(term(3));
    assertThat(status.votedFor()).contains(P3);
    assertThat(status.lastIndex()).isEqualTo(index(2));
    assertThat(status.commitIndex()).isEqualTo(index(0));
    assertThat(status.lastApplied()).isEqualTo(index(0));
  }

  @Test
  @DisplayName("committed entries are applied in order")
  void appliesInOrder() {
    givenFollower(disk(1, 1, 1, 1));
    p1.tell(new AppendEntries(term(1), P2, index(3), term(1), List.of(), index(2)));
    assertThat(p1.status().lastApplied()).isEqualTo(index(2));
  }

  @Test
  @DisplayName("a peer that sees a newer term adopts it and clears its vote")
  void adoptsANewerTerm() {
    givenFollower(disk(1).withVote(P3));
    p1.tell(new AppendEntries(term(5), P2, index(0), term(0), List.of(), index(0)));
    p2.expectMessage(new AppendAccepted(term(5), P1, index(0)));
    assertThat(p1.persisted()).isEqualTo(disk(5));
    assertThat(p1.status().votedFor()).isEmpty();
    assertThat(p1.status().leader()).contains(P2);
  }

  @Test
  @DisplayName("§5.2 a follower becomes a pre-candidate when the election timer expires")
  void expiryStartsAPreVote() {
    givenFollower(disk(3, 2));
    time.timePasses(ELECTION_TIMEOUT);
    p2.expectMessage(new PreVote(term(3), P1, index(1), term(2)));
    p3.expectMessage(new PreVote(term(3), P1, index(1), term(2)));
    assertThat(p1.status().role()).isEqualTo(Role.PRE_CANDIDATE);
    assertThat(p1.persisted()).isEqualTo(disk(3, 2));
  }

  @Test
  @DisplayName("a leader's message restarts the election timer")
  void leaderMessageRestartsTheTimer() {
    givenFollower(disk(1));
    for (var i = 0; i < 3; i++) {
      time.timePasses(LESS_THAN_A_TIMEOUT);
      assertThat(p1.status().role()).isEqualTo(Role.FOLLOWER);
      p1.tell(new AppendEntries(term(1), P2, index(0), term(0), List.of(), index(0)));
    }
  }

  @Test
  @DisplayName("a vote restarts the election timer")
  void votingRestartsTheTimer() {
    givenFollower(disk(3));
    for (var next = 4; next < 7; next++) {
      time.timePasses(LESS_THAN_A_TIMEOUT);
      assertThat(p1.status().role()).isEqualTo(Role.FOLLOWER);
      p1.tell(new RequestVote(term(next), P2, index(0), term(0)));
    }
  }
}
