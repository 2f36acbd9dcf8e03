package io.pekkoraft.internal.core.raft.rules.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.internal.core.raft.feature.failover.StaggeredElection;
import java.util.Optional;
import java.util.TreeSet;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ElectionTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");

  @Test
  @DisplayName("§5.2 a peer votes for one candidate per term")
  void oneVotePerTerm() {
    var notVoted = new TermAndVote(Term.of(3), Optional.empty());
    assertThat(notVoted.mayVoteFor(P1)).isTrue();

    var voted = notVoted.votingFor(P1);
    assertThat(voted.mayVoteFor(P1)).isTrue();
    assertThat(voted.mayVoteFor(P2)).isFalse();
    assertThat(voted.votingFor(P1)).isEqualTo(voted);
    assertThatThrownBy(() -> voted.votingFor(P2)).isInstanceOf(IllegalStateException.class);
  }

  @Test
  @DisplayName("only a newer term clears the vote")
  void onlyANewerTermClearsTheVote() {
    var voted = new TermAndVote(Term.of(3), Optional.of(P1));

    assertThat(voted.inTerm(Term.of(4)).votedFor()).isEmpty();
    assertThatThrownBy(() -> voted.inTerm(Term.of(3))).isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(() -> voted.inTerm(Term.of(2))).isInstanceOf(IllegalStateException.class);
  }

  @Test
  @DisplayName(
      "a repeated vote counts once, and the vote of a peer outside the group does not count")
  void countsEachVoterOnce() {
    var tally = new VoteTally(Configuration.of(PeerId.setOf("p1", "p2", "p3", "p4", "p5")));

    assertThat(tally.add(P1)).isFalse();
    assertThat(tally.add(P2)).isFalse();
    assertThat(tally.add(P2)).isFalse();
    assertThat(tally.add(PeerId.of("p6"))).isFalse();
    assertThat(tally.add(PeerId.of("p3"))).isTrue();
  }

  @Test
  @DisplayName("the order of a staggered election depends on the group")
  void staggeredOrder() {
    var eligibleVoters = PeerId.setOf("p1", "p2");
    var firstCandidates = new TreeSet<PeerId>();
    for (var group = 0; group < 10; group++) {
      var placeOfP1 = StaggeredElection.place("g-" + group, eligibleVoters, P1);
      var placeOfP2 = StaggeredElection.place("g-" + group, eligibleVoters, P2);
      assertThat(placeOfP1 + placeOfP2).isEqualTo(1);
      firstCandidates.add(placeOfP1 == 0 ? P1 : P2);
    }
    assertThat(firstCandidates).as("the first candidates of ten groups").containsExactly(P1, P2);
  }

  @Test
  @DisplayName(
      "in a staggered election, a peer that is not eligible comes after all eligible voters")
  void ineligiblePeerComesLast() {
    var eligibleVoters = PeerId.setOf("p1", "p2");

    assertThat(StaggeredElection.place("g", eligibleVoters, PeerId.of("learner")))
        .isEqualTo(eligibleVoters.size());
  }
}
