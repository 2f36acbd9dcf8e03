package io.pekkoraft.internal.core.raft.identity;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P1;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P4;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.DiscoverGroup;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.GroupDiscovered;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.IncarnationMismatch;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.OtherGroup;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVote;
import io.pekkoraft.internal.core.raft.role.GivenPeer;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.membership.ConfigurationFormat;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests which group stops when founding members have bootstrapped their group a second time. */
class DuplicateGroupTest {
  private static final GroupId OTHER = GroupId.of(7);
  private static final Incarnation DISK = Incarnation.of(11);
  private static final Configuration ALONE = Configuration.of(List.of(P1));
  private static final PeerIdentity FOUNDER =
      new PeerIdentity(DISK, GroupId.of(5), ALONE.withIncarnations(Map.of(P1, DISK)));
  private static final PeerMessage HEARTBEAT = append(9, P4, LogPosition.ORIGIN);
  private static final PeerMessage PRE_VOTE = new PreVote(P4, Term.of(10), LogPosition.ORIGIN);

  private static GivenPeer soleFounder(PeerIdentity identity) {
    return given().withoutGroup(ALONE, Optional.of(identity));
  }

  private static PeerUnderTest afterElectionTimeout(GivenPeer given) {
    var peer = given.follower();
    peer.electionTimerExpires();
    return peer;
  }

  /** The other group sends a message, and answers any question with an incarnation mismatch. */
  private static void meetsGroupThatKnowsIt(PeerUnderTest peer, PeerMessage message) {
    peer.meetsNewcomer(P4);
    peer.receives(new PeerEnvelope(OTHER, message));
    for (var question : peer.sentTo(P4, DiscoverGroup.class)) {
      var mismatch =
          new IncarnationMismatch(P4, Term.of(9), LogIndex.of(3), question.incarnation());
      peer.receives(new PeerEnvelope(OTHER, mismatch));
    }
  }

  private static void assertStopped(PeerUnderTest peer) {
    peer.receivesNothingFor(Duration.ofSeconds(10));
    assertThat(peer.role()).isEqualTo(Role.FOLLOWER);
    assertThat(peer.receivesProposal("x").receiveMessage().getError())
        .isInstanceOf(NotLeader.class);
    var localRead = peer.receivesRead("x", new ReadConsistency.AtLeast(LogIndex.ZERO));
    assertThat(localRead.receiveMessage().getError()).isInstanceOf(NotLeader.class);
    assertThat(peer.status().groupProblem().orElseThrow()).contains("stopped for good", "" + OTHER);
  }

  @Test
  @DisplayName("a duplicate stops when it hears from its original group, also after a restart")
  void duplicateStops() {
    for (var message : List.of(HEARTBEAT, PRE_VOTE)) {
      var peer = afterElectionTimeout(soleFounder(FOUNDER));
      assertThat(peer.role()).isEqualTo(Role.LEADER);

      meetsGroupThatKnowsIt(peer, message);

      var stored = peer.written(PeerEvent.GroupForced.class);
      assertThat(stored).hasSize(1);
      assertStopped(peer);
      assertStopped(soleFounder(stored.getFirst().identity()).follower());
    }
  }

  private static PeerUnderTest withChangedMembers() {
    var members = ConfigurationFormat.encode(FOUNDER.initialConfiguration());
    var change = LogEntry.configuration(Term.of(1), members);
    return afterElectionTimeout(soleFounder(FOUNDER).inTerm(1).withEntries(change));
  }

  /** The peer serves nothing for now, and leads again when the other group has fallen silent. */
  private static void assertSuspended(PeerUnderTest peer) {
    peer.electionTimerExpires();
    assertThat(peer.receivesProposal("x").receiveMessage().getError())
        .isInstanceOf(NotLeader.class);
    assertThat(peer.status().groupProblem().orElseThrow()).contains("does not lead", "" + OTHER);

    peer.receivesNothingFor(Duration.ofSeconds(10));
    assertThat(peer.role()).isEqualTo(Role.LEADER);
  }

  @Test
  @DisplayName("a group whose members have changed yields only while the other group runs")
  void changedMembers() {
    var peer = withChangedMembers();

    meetsGroupThatKnowsIt(peer, PRE_VOTE);
    assertThat(peer.role()).isEqualTo(Role.LEADER);

    meetsGroupThatKnowsIt(peer, HEARTBEAT);
    assertSuspended(peer);
  }

  @Test
  @DisplayName("a suspended peer does not help the other members of its group to a quorum")
  void suspendedFollower() {
    var peer = given().follower();
    peer.markAsReplacingDeletedGroup();
    meetsGroupThatKnowsIt(peer, HEARTBEAT);

    peer.receives(append(3, P2, LogPosition.ORIGIN));

    assertThat(peer.sentTo(P2, PeerMessage.class)).isEmpty();
  }

  @Test
  @DisplayName("the duplicate of a removed founder yields to the announcements of the original")
  void removedFounder() {
    var original = withChangedMembers();
    original.meetsNewcomer(P4);
    original.advanceTime(Duration.ofSeconds(1));
    original.heartbeats();
    assertThat(original.sentTo(P4, OtherGroup.class)).hasSize(1);

    var duplicate = afterElectionTimeout(soleFounder(FOUNDER));
    duplicate.meetsNewcomer(P4);
    duplicate.receives(new PeerEnvelope(OTHER, new OtherGroup(P4)));
    assertThat(duplicate.role()).as("after what may be a reply").isEqualTo(Role.LEADER);

    duplicate.receives(new PeerEnvelope(OTHER, new OtherGroup(P4)));
    assertSuspended(duplicate);
  }

  @Test
  @DisplayName("a group that an operator has recovered is not stopped by the rest of the old group")
  void recoveredGroupContinues() {
    var peer = afterElectionTimeout(soleFounder(PeerIdentity.forced(P1, FOUNDER, GroupId.of(9))));

    meetsGroupThatKnowsIt(peer, HEARTBEAT);

    assertThat(peer.role()).isEqualTo(Role.LEADER);
  }

  @Test
  @DisplayName("a group is not stopped by another group that tries to add its only peer")
  void additionProvesNothing() {
    var peer = afterElectionTimeout(soleFounder(FOUNDER));

    peer.receives(new PeerEnvelope(OTHER, HEARTBEAT));
    peer.receives(new PeerEnvelope(OTHER, new GroupDiscovered(P4, DISK, Configuration.NONE)));

    assertThat(peer.role()).isEqualTo(Role.LEADER);
  }

  @Test
  @DisplayName("a group of several voters yields only to a group that has a leader")
  void severalVoters() {
    var peer = given().replicatingLeader();

    meetsGroupThatKnowsIt(peer, PRE_VOTE);
    assertThat(peer.role()).isEqualTo(Role.LEADER);

    meetsGroupThatKnowsIt(peer, HEARTBEAT);
    assertStopped(peer);
  }

  @Test
  @DisplayName(
      "a group that replaces a deleted one yields only while an earlier group has a leader")
  void replacement() {
    var peer = afterElectionTimeout(soleFounder(FOUNDER));
    peer.markAsReplacingDeletedGroup();

    meetsGroupThatKnowsIt(peer, PRE_VOTE);
    assertThat(peer.role()).isEqualTo(Role.LEADER);

    meetsGroupThatKnowsIt(peer, HEARTBEAT);
    assertSuspended(peer);
  }
}
