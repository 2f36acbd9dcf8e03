package io.pekkoraft.internal.core.raft.peer;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P1;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P4;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P5;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.requestVoteInTransfer;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftEvent.LeadershipTransferEnded;
import io.pekkoraft.admin.RaftEvent.LeadershipTransferEnded.Outcome;
import io.pekkoraft.admin.RaftEvent.LeadershipTransferStarted;
import io.pekkoraft.admin.RaftEvent.LeadershipTransferStarted.Cause;
import io.pekkoraft.admin.RaftEvent.ProposalsRefused;
import io.pekkoraft.admin.RaftEvent.QuorumLost;
import io.pekkoraft.admin.RaftEvent.QuorumRegained;
import io.pekkoraft.admin.RaftEvent.RoleChanged;
import io.pekkoraft.admin.RaftStatus.Role;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests the monitoring events that a peer publishes, for example when its role changes or when it
 * loses its quorum.
 */
class RaftEventLogTest {
  /** Longer than the default {@code election-timeout.max} of 300 ms. */
  private static final Duration BEYOND_ELECTION_TIMEOUT = Duration.ofMillis(350);

  @Test
  @DisplayName(
      "RoleChanged is published once for each role, however many pre-votes remain unanswered")
  void publishesEachRoleOnce() {
    var isolated = given().follower();
    for (var i = 0; i < 3; i++) {
      isolated.electionTimerExpires();
    }
    assertThat(isolated.role()).isEqualTo(Role.PRE_CANDIDATE);
    assertThat(isolated.events(RoleChanged.class))
        .extracting(RoleChanged::role)
        .containsExactly(Role.FOLLOWER, Role.PRE_CANDIDATE);
  }

  @Test
  @DisplayName("a leadership transfer is published when it begins and when it ends")
  void publishesATransfer() {
    var leader = given().leader();
    leader.receives(accepted(P2, 1));
    leader.receivesTransferTo(P2);
    assertThat(leader.events(LeadershipTransferStarted.class))
        .containsExactly(
            new LeadershipTransferStarted("group", P1, Term.of(1), P2, Cause.REQUESTED));
    leader.receives(requestVoteInTransfer(P2, 2, at(term(1), index(1))));
    assertThat(leader.events(LeadershipTransferEnded.class))
        .extracting(LeadershipTransferEnded::outcome)
        .containsExactly(Outcome.COMPLETED);
  }

  @Test
  @DisplayName("QuorumLost names the silent peers, and QuorumRegained names the new leader")
  void publishesQuorumLostAndRegained() {
    var leader = given().replicatingLeader();
    leader.heartbeatsFor(BEYOND_ELECTION_TIMEOUT);
    assertThat(leader.role()).isEqualTo(Role.FOLLOWER);
    assertThat(leader.events(QuorumLost.class))
        .extracting(QuorumLost::silent)
        .containsExactly(PeerId.setOf("p2", "p3"));

    leader.receives(append(2, P3, at(term(1), index(1))));
    assertThat(leader.events(QuorumRegained.class))
        .extracting(QuorumRegained::leader)
        .containsExactly(P3);
  }

  @Test
  @DisplayName("QuorumRegained is not published again at a later change of leader")
  void publishesQuorumRegainedOnce() {
    var leader = given().replicatingLeader();
    leader.heartbeatsFor(BEYOND_ELECTION_TIMEOUT);
    leader.receives(append(2, P3, at(term(1), index(1))));
    assertThat(leader.events(QuorumRegained.class)).hasSize(1);

    leader.receives(append(3, P2, at(term(1), index(1))));
    assertThat(leader.events(QuorumRegained.class)).hasSize(1);
  }

  @Test
  @DisplayName("QuorumLost names all silent peers, including the one that fell silent last")
  void allSilentPeers() {
    var leader = given().ofPeers(5).leader();
    for (var follower : List.of(P2, P3, P4, P5)) {
      leader.receives(accepted(follower, 1));
      leader.advanceTime(Duration.ofMillis(1));
    }
    leader.heartbeatsFor(BEYOND_ELECTION_TIMEOUT);
    assertThat(leader.events(QuorumLost.class))
        .extracting(QuorumLost::silent)
        .containsExactly(PeerId.setOf("p2", "p3", "p4", "p5"));
  }

  @Test
  @DisplayName(
      "under overload, the first refusal is published at once and later ones are summarized")
  void summarizesRefusals() {
    var leader = given().withSettings("proposals.max-pending = 1").leader();
    // The leader accepts the first proposal and refuses the other five.
    for (var i = 0; i < 6; i++) {
      leader.receivesProposal("x");
    }
    leader.advanceTime(Duration.ofSeconds(1));
    leader.receivesProposal("x");
    assertThat(leader.events(ProposalsRefused.class))
        .extracting(ProposalsRefused::count)
        .containsExactly(1L, 5L);
    assertThat(leader.events(ProposalsRefused.class))
        .allMatch(refused -> refused.reason() == ProposalsRefused.Reason.OVERLOADED);
  }

  @Test
  @DisplayName("a leader that is closed for writes says so, and does not warn of an overload")
  void refusalsWhileClosed() {
    var leader = given().closedForWrites().leader();

    leader.receivesProposal("x");

    var event = leader.events(ProposalsRefused.class).get(0);
    assertThat(event.description()).contains("closed for writes").doesNotContain("overloaded");
    assertThat(event.isWarning()).isFalse();
  }
}
