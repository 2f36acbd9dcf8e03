package io.pekkoraft.internal.core.raft.identity;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P1;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P4;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVote;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how a peer reacts to messages from a group with a different group id. The peer is
 * configured with the founding members p1 to p3, but in most tests it belongs to a group that it
 * once bootstrapped alone.
 */
class OtherGroupDetectorTest {
  private static final GroupId OTHER = GroupId.of(7);
  private static final PeerEnvelope FROM_OTHER_LEADER =
      new PeerEnvelope(OTHER, append(9, P2, LogPosition.ORIGIN));
  private static final PeerEnvelope FROM_OTHER_CANDIDATE =
      new PeerEnvelope(OTHER, new PreVote(P3, Term.of(10), LogPosition.ORIGIN));

  /**
   * Shorter than the 20 election timeouts after which the peer leads again, but more than half of
   * them.
   */
  private static final Duration SHORT_SILENCE = Duration.ofSeconds(4);

  private static PeerUnderTest leaderThatWasFoundedAlone() {
    var peer = given().in(Configuration.of(List.of(P1))).follower();
    peer.electionTimerExpires();
    assertThat(peer.role()).isEqualTo(Role.LEADER);
    return peer;
  }

  @Test
  @DisplayName(
      "a peer that was founded alone stops serving when the leader of another group replicates to"
          + " it")
  void stopsServing() {
    var peer = leaderThatWasFoundedAlone();

    peer.receives(FROM_OTHER_LEADER);
    peer.electionTimerExpires();

    assertThat(peer.role()).isEqualTo(Role.FOLLOWER);
    assertThat(peer.receivesProposal("x").receiveMessage().getError())
        .isInstanceOf(NotLeader.class);
    var localRead = peer.receivesRead("x", new ReadConsistency.AtLeast(LogIndex.ZERO));
    assertThat(localRead.receiveMessage().getError()).isInstanceOf(NotLeader.class);
    assertThat(peer.status().groupProblem().orElseThrow())
        .contains("bootstrapped by [p1]", "p2 leads group " + OTHER);
  }

  @Test
  @DisplayName("such a peer leads again only after the whole other group has been silent")
  void leadsAgainAfterSilence() {
    var peer = leaderThatWasFoundedAlone();
    peer.receives(FROM_OTHER_LEADER);
    peer.advanceTime(SHORT_SILENCE);
    peer.receives(FROM_OTHER_CANDIDATE);

    peer.advanceTime(SHORT_SILENCE);
    peer.electionTimerExpires();
    assertThat(peer.role()).isEqualTo(Role.FOLLOWER);

    peer.advanceTime(SHORT_SILENCE);
    peer.electionTimerExpires();
    assertThat(peer.role()).isEqualTo(Role.LEADER);
    assertThat(peer.status().groupProblem()).isEmpty();
  }

  @Test
  @DisplayName("another group without a leader does not stop a peer that was founded alone")
  void ignoresGroupWithoutLeader() {
    var peer = leaderThatWasFoundedAlone();
    peer.receives(FROM_OTHER_CANDIDATE);
    assertThat(peer.role()).isEqualTo(Role.LEADER);
  }

  @Test
  @DisplayName("another group does not stop a leader with other voters, whatever its founders were")
  void keepsLeadingGroupWithOtherVoters() {
    var peer = given().in(Configuration.of(List.of(P1, P2))).replicatingLeader();
    peer.receives(new PeerEnvelope(OTHER, append(9, P4, LogPosition.ORIGIN)));
    assertThat(peer.role()).isEqualTo(Role.LEADER);
    assertThat(peer.status().groupProblem()).isEmpty();
  }
}
