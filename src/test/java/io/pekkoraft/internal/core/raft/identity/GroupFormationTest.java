package io.pekkoraft.internal.core.raft.identity;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.GROUP;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P1;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P4;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.entry;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.incarnationOf;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.withIncarnations;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.GroupJoined;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.PeerCreated;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.DiscoverGroup;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.GroupDiscovered;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.IncarnationMismatch;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.OtherGroup;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.RetryDiscovery;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import io.pekkoraft.internal.core.raft.rules.log.NewStart;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/**
 * Tests how a peer with an empty disk bootstraps a new group or joins an existing group, and how
 * the peers of an existing group respond to it. A "founder" in the test names is a founding member,
 * that is, one of the peers with which a new group starts.
 */
class GroupFormationTest {
  private static final Configuration THREE_FOUNDERS = Configuration.of(List.of(P1, P2, P3));
  private static final Incarnation P1_INCARNATION = incarnationOf(P1);
  private static final Incarnation OTHER_INCARNATION = Incarnation.of(99);

  /** The peer p1 after a restart, with only its incarnation in the journal. */
  private static PeerUnderTest newPeer(Configuration founders) {
    return given().withoutGroup(founders, Optional.of(PeerIdentity.of(P1_INCARNATION))).follower();
  }

  /**
   * The message with which the founder {@code from} reports that its disk is empty. The sender
   * knows the incarnations of all founders.
   *
   * @param p1Incarnation the incarnation of p1 that the sender knows
   */
  private static PeerEnvelope emptyDiskReport(
      PeerId from, Configuration founders, Incarnation p1Incarnation) {
    var incarnations = new TreeMap<PeerId, Incarnation>();
    founders
        .peers()
        .forEach(id -> incarnations.put(id, id.equals(P1) ? p1Incarnation : incarnationOf(id)));
    return new PeerEnvelope(
        GroupId.NONE,
        new DiscoverGroup(
            from,
            incarnationOf(from),
            founders.withIncarnations(incarnations),
            Optional.of(p1Incarnation),
            Optional.empty()));
  }

  private static PeerEnvelope envelope(GroupId group, PeerMessage message) {
    return new PeerEnvelope(group, message);
  }

  @Test
  @DisplayName("no message is sent before the incarnation is durable")
  void incarnationIsDurableFirst() {
    var peer = given().withoutGroup(THREE_FOUNDERS, Optional.empty()).onStalledDisk().follower();
    peer.receives(
        emptyDiskReport(P2, THREE_FOUNDERS, P1_INCARNATION),
        append(1, P3, at(term(0), index(0))),
        new RetryDiscovery());
    peer.sendsNothing();
    peer.diskRecovers();
    assertThat(peer.written()).hasSize(1).first().isInstanceOf(PeerCreated.class);
    assertThat(peer.sentTo(P2, DiscoverGroup.class)).isNotEmpty();
  }

  @Test
  @DisplayName("a founder that has heard from a later member says how to found a new group anyway")
  void laterMemberAnswers() {
    var peer = newPeer(THREE_FOUNDERS);
    peer.receives(envelope(GROUP, new OtherGroup(P4)));
    assertThat(peer.status().groupProblem().orElseThrow())
        .contains("Add p1 to that group", "RaftGroup.delete", "restart p1");
  }

  @Test
  @DisplayName("a single founder founds its group at once")
  void singleFounder() {
    var peer = given().withoutGroup(Configuration.of(List.of(P1)), Optional.empty()).follower();
    assertThat(peer.written()).extracting(Object::getClass).contains(PeerCreated.class);
    assertThat(peer.written()).extracting(Object::getClass).contains(GroupJoined.class);
    assertThat(peer.status().groupId()).isNotEqualTo(GroupId.NONE);
    assertThat(peer.status().configuration().configuration().incarnations()).containsOnlyKeys(P1);
  }

  @Test
  @DisplayName(
      "the founder with the lowest id founds the group when all others have reported an empty disk")
  void allAreEmpty() {
    var peer = newPeer(THREE_FOUNDERS);
    peer.receives(emptyDiskReport(P2, THREE_FOUNDERS, P1_INCARNATION));
    assertThat(peer.role()).isEqualTo(Role.JOINING);
    assertThat(peer.status().groupProblem().orElseThrow()).contains("p3").doesNotContain("p2");
    peer.receives(emptyDiskReport(P3, THREE_FOUNDERS, P1_INCARNATION));
    assertThat(peer.role()).isEqualTo(Role.FOLLOWER);
    var initialConfiguration = peer.status().configuration().configuration();
    assertThat(initialConfiguration.incarnations())
        .isEqualTo(Map.of(P1, P1_INCARNATION, P2, incarnationOf(P2), P3, incarnationOf(P3)));
    assertThat(peer.sentTo(P3, GroupDiscovered.class))
        .containsExactly(new GroupDiscovered(P1, incarnationOf(P3), initialConfiguration));
  }

  @Test
  @DisplayName("each founder of a group that replaces a deleted one begins at the same high term")
  void afterDeletion() {
    var id = NewStart.idAfter(6003, 0);
    var peer = newPeer(THREE_FOUNDERS);
    var founders =
        THREE_FOUNDERS.withIncarnations(
            Map.of(P1, P1_INCARNATION, P2, incarnationOf(P2), P3, incarnationOf(P3)));

    peer.receives(envelope(id, new GroupDiscovered(P2, P1_INCARNATION, founders)));

    assertThat(id.value()).isGreaterThan(6003);
    assertThat(peer.written()).contains(new PeerEvent.NewStartDue(LogIndex.of(id.value())));
    assertThat(peer.role()).as("until its first snapshot is durable").isEqualTo(Role.RECOVERING);
    assertThat(peer.drainSnapshotWrites(SnapshotWriter.Take.class))
        .extracting(take -> take.state().position())
        .containsExactly(NewStart.positionAt(LogIndex.of(id.value())));
  }

  @Test
  @DisplayName("a first founder with a new disk begins above the highest deletion of the others")
  void deletionOnOtherFounders() {
    var aheadOfTheClock = 8_000_000_000_000_000L;
    var peer = newPeer(THREE_FOUNDERS);

    peer.receives(reportAfterDeletion(P2, 6003), reportAfterDeletion(P3, aheadOfTheClock));

    assertThat(peer.written())
        .filteredOn(PeerEvent.NewStartDue.class::isInstance)
        .extracting(event -> ((PeerEvent.NewStartDue) event).index().value())
        .singleElement()
        .matches(start -> start > aheadOfTheClock);
  }

  private static PeerEnvelope reportAfterDeletion(PeerId from, long highestNumber) {
    var report = (DiscoverGroup) emptyDiskReport(from, THREE_FOUNDERS, P1_INCARNATION).message();
    return envelope(
        GroupId.NONE,
        new DiscoverGroup(
            from,
            report.incarnation(),
            report.founders(),
            report.receiverIncarnation(),
            Optional.of(highestNumber)));
  }

  @Nested
  @DisplayName("if the founder with the lowest id does not found the group")
  class WithoutFirstFounder {
    private final PeerId p0 = PeerId.of("p0");
    private final Configuration founders = Configuration.of(List.of(p0, P1, P2));
    private final Configuration knownFounders =
        founders.withIncarnations(Map.of(P1, P1_INCARNATION, P2, incarnationOf(P2)));
    private final PeerEnvelope reportOfP2 =
        new PeerEnvelope(
            GroupId.NONE,
            new DiscoverGroup(
                P2,
                incarnationOf(P2),
                knownFounders,
                Optional.of(P1_INCARNATION),
                Optional.empty()));
    private final PeerUnderTest peer = newPeer(founders);

    @Test
    @DisplayName("the other founders keep waiting while that founder is not being moved")
    void waitsForFirstFounder() {
      peer.receives(emptyDiskReport(p0, founders, P1_INCARNATION), reportOfP2);

      retriesFor(Duration.ofSeconds(10), peer);
      peer.receives(reportOfP2);

      assertThat(peer.role()).isEqualTo(Role.JOINING);
    }

    @Test
    @DisplayName("no group is founded while a quorum of the founders is being moved")
    void noGroupWhileAQuorumIsMoved() {
      peer.receives(emptyDiskReport(p0, founders, P1_INCARNATION), reportOfP2);
      retriesFor(Duration.ofSeconds(10), peer);

      peer.markAsMoving(p0);
      peer.markAsMoving(P2);
      peer.receives(reportOfP2);

      assertThat(peer.role()).isEqualTo(Role.JOINING);
    }

    @Test
    @DisplayName("the other founders found the group after a wait, if that founder is being moved")
    void foundsWithoutMovedFounder() {
      peer.markAsMoving(p0);
      peer.receives(reportOfP2);
      assertThat(peer.role()).as("p0 may still answer").isEqualTo(Role.JOINING);

      retriesFor(Duration.ofSeconds(10), peer);
      peer.receives(reportOfP2);

      assertThat(peer.role()).isEqualTo(Role.FOLLOWER);
      assertThat(peer.status().configuration().configuration()).isEqualTo(knownFounders);
      assertThat(peer.sentTo(P2, GroupDiscovered.class)).hasSize(1);
    }
  }

  @Test
  @DisplayName(
      "a founder's report that is addressed to an earlier incarnation of this peer does not count")
  void reportToEarlierIncarnation() {
    var peer = newPeer(THREE_FOUNDERS);
    peer.receives(
        emptyDiskReport(P2, THREE_FOUNDERS, P1_INCARNATION),
        emptyDiskReport(P3, THREE_FOUNDERS, OTHER_INCARNATION));
    assertThat(peer.role()).isEqualTo(Role.JOINING);
    assertThat(peer.sentTo(P3, DiscoverGroup.class))
        .last()
        .extracting(DiscoverGroup::receiverIncarnation)
        .isEqualTo(Optional.of(incarnationOf(P3)));
  }

  @Test
  @DisplayName(
      "founders with different lists of founders do not form a group, and report both lists")
  void differentFounderLists() {
    var peer = newPeer(THREE_FOUNDERS);
    peer.receives(
        emptyDiskReport(P2, THREE_FOUNDERS, P1_INCARNATION),
        emptyDiskReport(P3, Configuration.of(List.of(P1, P3)), P1_INCARNATION));
    assertThat(peer.role()).isEqualTo(Role.JOINING);
    assertThat(peer.status().groupProblem().orElseThrow())
        .contains("[p1, p2, p3]")
        .contains("[p1, p3]");
  }

  @Test
  @DisplayName("a founder that belongs to a group keeps the others from founding another one")
  void groupExists() {
    var peer = newPeer(THREE_FOUNDERS);
    peer.receives(
        emptyDiskReport(P2, THREE_FOUNDERS, P1_INCARNATION),
        envelope(GROUP, new OtherGroup(P3)),
        emptyDiskReport(P2, THREE_FOUNDERS, P1_INCARNATION));
    assertThat(peer.role()).isEqualTo(Role.JOINING);
    assertThat(peer.status().groupProblem().orElseThrow()).contains("p3", GROUP.toString());
  }

  @Test
  @DisplayName("a peer that can't join an existing group publishes GroupNotJoined only once")
  void publishesGroupNotJoinedOnce() {
    var peer = newPeer(THREE_FOUNDERS);
    peer.receives(
        emptyDiskReport(P2, THREE_FOUNDERS, P1_INCARNATION),
        envelope(GROUP, new OtherGroup(P3)),
        emptyDiskReport(P2, THREE_FOUNDERS, P1_INCARNATION));
    for (var i = 0; i < 20; i++) {
      peer.receives(new RetryDiscovery());
    }
    assertThat(peer.events(RaftEvent.GroupNotJoined.class)).hasSize(1);
  }

  /** Delivers the ticks of the discovery timer, one for each 300 ms of {@code duration}. */
  private static void retriesFor(Duration duration, PeerUnderTest peer) {
    for (var i = 0; i < duration.dividedBy(Duration.ofMillis(300)); i++) {
      peer.receives(new RetryDiscovery());
    }
  }

  private static List<RaftEvent> warnings(PeerUnderTest peer) {
    return peer.events().stream().filter(RaftEvent::isWarning).toList();
  }

  @Test
  @DisplayName(
      "a peer warns of missing founders only after a minute in which no further founder has"
          + " started")
  void foundersStartLater() {
    var peer = newPeer(THREE_FOUNDERS);
    retriesFor(Duration.ofSeconds(50), peer);
    assertThat(peer.events()).hasSize(1);
    assertThat(peer.events().get(0).description()).contains("waits for [p2, p3]");
    peer.receives(emptyDiskReport(P2, THREE_FOUNDERS, P1_INCARNATION));
    retriesFor(Duration.ofSeconds(50), peer);
    assertThat(warnings(peer)).isEmpty();
    retriesFor(Duration.ofSeconds(20), peer);
    assertThat(warnings(peer)).hasSize(1);
    assertThat(warnings(peer).get(0).description()).contains("waits for [p3]");

    // The last founder has started, but does not know this peer yet.
    peer.receives(emptyDiskReport(P3, THREE_FOUNDERS, OTHER_INCARNATION));
    retriesFor(Duration.ofSeconds(1), peer);
    assertThat(warnings(peer)).hasSize(1);
  }

  @Test
  @DisplayName("a peer that has lost its disk reports the mismatch and acknowledges no entries")
  void lostDisk() {
    var peer = newPeer(THREE_FOUNDERS);
    peer.receives(
        envelope(GROUP, append(1, P2, at(term(0), index(0)))),
        envelope(GROUP, new IncarnationMismatch(P2, Term.of(1), LogIndex.ZERO, P1_INCARNATION)));
    assertThat(peer.status().incarnationMismatch()).isTrue();
    assertThat(peer.sentTo(P2, AppendAccepted.class)).isEmpty();
    assertThat(peer.events()).anyMatch(RaftEvent.IncarnationMismatch.class::isInstance);
  }

  @Test
  @DisplayName("founders that have all lost their disks do not form a second group")
  void allFoundersLostTheirDisks() {
    var peer = newPeer(THREE_FOUNDERS);
    peer.receives(
        envelope(GROUP, new IncarnationMismatch(P4, Term.of(1), LogIndex.ZERO, P1_INCARNATION)));
    peer.receives(
        emptyDiskReport(P2, THREE_FOUNDERS, P1_INCARNATION),
        emptyDiskReport(P3, THREE_FOUNDERS, P1_INCARNATION));
    assertThat(peer.role()).isEqualTo(Role.JOINING);
    assertThat(peer.written()).containsExactly(new PeerEvent.IncarnationMismatch(GROUP));
    assertThat(peer.sentTo(P2, DiscoverGroup.class))
        .last()
        .extracting(DiscoverGroup::founders)
        .isEqualTo(Configuration.NONE);
  }

  @Test
  @DisplayName(
      "after a restart, a founder that lost its disk founds no group but can join the old one")
  void remembersTheLostDiskAfterARestart() {
    var restarted =
        given()
            .withoutGroup(
                THREE_FOUNDERS,
                Optional.of(PeerIdentity.of(P1_INCARNATION).mismatchReportedBy(GROUP)))
            .follower();
    restarted.receives(
        emptyDiskReport(P2, THREE_FOUNDERS, P1_INCARNATION),
        emptyDiskReport(P3, THREE_FOUNDERS, P1_INCARNATION));
    assertThat(restarted.role()).isEqualTo(Role.JOINING);
    assertThat(restarted.status().incarnationMismatch()).isTrue();

    restarted.receives(
        envelope(GROUP, new GroupDiscovered(P2, P1_INCARNATION, Configuration.NONE)));
    assertThat(restarted.status().groupId()).isEqualTo(GROUP);
  }

  @Test
  @DisplayName(
      "a founder that knows that the group exists keeps the others from founding another one")
  void founderKnowsTheGroup() {
    var peer = newPeer(THREE_FOUNDERS);
    peer.receives(
        emptyDiskReport(P2, THREE_FOUNDERS, P1_INCARNATION),
        emptyDiskReport(P3, Configuration.NONE, P1_INCARNATION));
    assertThat(peer.role()).isEqualTo(Role.JOINING);
    assertThat(peer.status().groupProblem().orElseThrow())
        .contains("p3 waits to join an existing one");
  }

  @Test
  @DisplayName("a founder's report from before another founder lost its disk does not count")
  void reportBeforeTheLoss() {
    var peer = newPeer(THREE_FOUNDERS);
    var before =
        THREE_FOUNDERS.withIncarnations(
            Map.of(P1, P1_INCARNATION, P2, incarnationOf(P2), P3, OTHER_INCARNATION));
    peer.receives(
        new PeerEnvelope(
            GroupId.NONE,
            new DiscoverGroup(
                P2, incarnationOf(P2), before, Optional.of(P1_INCARNATION), Optional.empty())),
        emptyDiskReport(P3, THREE_FOUNDERS, P1_INCARNATION));
    assertThat(peer.role()).isEqualTo(Role.JOINING);
    peer.receives(emptyDiskReport(P2, THREE_FOUNDERS, P1_INCARNATION));
    assertThat(peer.role()).isEqualTo(Role.FOLLOWER);
  }

  @Test
  @DisplayName("a peer ignores GroupDiscovered that is addressed to another incarnation")
  void groupDiscoveredForAnotherIncarnation() {
    var initialConfiguration = withIncarnations(THREE_FOUNDERS);
    var peer = newPeer(THREE_FOUNDERS);
    peer.receives(
        envelope(GROUP, new GroupDiscovered(P2, OTHER_INCARNATION, initialConfiguration)));
    assertThat(peer.role()).isEqualTo(Role.JOINING);
  }

  @Test
  @DisplayName(
      "a founder that joins the new group answers the leader only when GroupJoined is durable")
  void joinsDurablyBeforeAnswering() {
    var initialConfiguration = withIncarnations(THREE_FOUNDERS);
    var peer = newPeer(THREE_FOUNDERS);
    peer.diskStalls();
    peer.receives(envelope(GROUP, new GroupDiscovered(P2, P1_INCARNATION, initialConfiguration)));
    peer.clearOutput();
    peer.receives(append(1, P2, at(term(0), index(0))));
    peer.sendsNothing();

    peer.diskRecovers();
    assertThat(peer.written()).containsExactly(new GroupJoined(GROUP, initialConfiguration));

    peer.receives(append(1, P2, at(term(0), index(0))));
    assertThat(peer.sentTo(P2, AppendAccepted.class)).hasSize(1);
  }

  @Test
  @DisplayName(
      "a peer ignores GroupDiscovered from a founder that has lost its disk since it sent the"
          + " message")
  void founderLostItsDiskMeanwhile() {
    var initialConfiguration =
        THREE_FOUNDERS.withIncarnations(
            Map.of(P1, P1_INCARNATION, P2, OTHER_INCARNATION, P3, incarnationOf(P3)));
    var peer = newPeer(THREE_FOUNDERS);
    peer.receives(
        emptyDiskReport(P2, THREE_FOUNDERS, P1_INCARNATION),
        envelope(GROUP, new GroupDiscovered(P2, P1_INCARNATION, initialConfiguration)));
    assertThat(peer.role()).isEqualTo(Role.JOINING);
  }

  @Test
  @DisplayName("a peer that waits to be added joins the group whose leader replicates to it")
  void joinsTheGroupOfALeader() {
    var peer = newPeer(Configuration.NONE);
    peer.sendsNothing();
    peer.receives(append(1, P2, at(term(0), index(0))));
    peer.sends(
        P2,
        new DiscoverGroup(
            P1, P1_INCARNATION, Configuration.NONE, Optional.empty(), Optional.empty()));
    peer.receives(new GroupDiscovered(P2, P1_INCARNATION, Configuration.NONE));
    assertThat(peer.status().groupId()).isEqualTo(GROUP);
    assertThat(peer.status().isMember()).isFalse();
  }

  // Peers of an existing group.

  @Test
  @DisplayName("a follower sends GroupDiscovered to a founder that does not know the group yet")
  void lateFounder() {
    var peer = given().follower();
    peer.receives(emptyDiskReport(P3, THREE_FOUNDERS, P1_INCARNATION));
    peer.sends(
        P3,
        new GroupDiscovered(P1, incarnationOf(P3), peer.status().configuration().configuration()));
  }

  @Test
  @DisplayName("a founder that returns with an empty disk is told that it has lost its disk")
  void founderLostItsDisk() {
    var peer = given().follower();
    peer.receives(
        envelope(
            GroupId.NONE,
            new DiscoverGroup(
                P3, OTHER_INCARNATION, THREE_FOUNDERS, Optional.empty(), Optional.empty())));
    peer.sends(P3, new IncarnationMismatch(P1, Term.ZERO, LogIndex.ZERO, OTHER_INCARNATION));
  }

  @Test
  @DisplayName(
      "a removed founder that returns with an empty disk is told that it has lost its disk")
  void removedFounderLostItsDisk() {
    var peer = peerAfterRemovalOfP3();
    peer.receives(
        envelope(
            GroupId.NONE,
            new DiscoverGroup(
                P3, OTHER_INCARNATION, THREE_FOUNDERS, Optional.empty(), Optional.empty())));
    peer.sends(P3, new IncarnationMismatch(P1, Term.of(1), LogIndex.ZERO, OTHER_INCARNATION));
  }

  @Test
  @DisplayName("a removed founder that waits to be added again is only told that the group exists")
  void removedFounderIsAddedAgain() {
    var peer = peerAfterRemovalOfP3();
    peer.receives(
        envelope(
            GroupId.NONE,
            new DiscoverGroup(
                P3, OTHER_INCARNATION, Configuration.NONE, Optional.empty(), Optional.empty())));
    peer.sends(P3, new OtherGroup(P1));
  }

  private static PeerUnderTest peerAfterRemovalOfP3() {
    var initialConfiguration = withIncarnations(THREE_FOUNDERS);
    var joint =
        new Configuration(
            PeerId.setOf("p1", "p2"),
            initialConfiguration.voters(),
            PeerId.setOf(),
            initialConfiguration.incarnations());
    var peer = newPeer(THREE_FOUNDERS);
    peer.receives(envelope(GROUP, new GroupDiscovered(P2, P1_INCARNATION, initialConfiguration)));
    peer.receives(
        append(1, P2, at(term(0), index(0)), entry(1, joint), entry(1, joint.leaveJoint())));
    peer.clearOutput();
    return peer;
  }

  @Test
  @DisplayName("a peer outside of the group is told that the group exists")
  void notAMember() {
    var peer = given().follower();
    peer.receives(emptyDiskReport(P4, Configuration.of(List.of(P1, P4)), P1_INCARNATION));
    peer.sends(P4, new OtherGroup(P1));
    assertThat(peer.status().groupProblem()).isEmpty();
  }

  @Test
  @DisplayName(
      "a peer that was first started as the only founder reports a problem when another peer lists"
          + " it as one of several founders")
  void startedAlone() {
    var alone = Configuration.of(List.of(P1));
    var peer = given().in(alone).follower();
    peer.receives(emptyDiskReport(P2, THREE_FOUNDERS, P1_INCARNATION));
    peer.sends(P2, new OtherGroup(P1));
    assertThat(peer.status().groupProblem().orElseThrow()).contains("[p1]", "[p1, p2, p3]", "p2");
  }

  @Test
  @DisplayName(
      "messages of another group have no effect, and their sender is answered and reported only"
          + " once")
  void otherGroup() {
    var other = GroupId.of(7);
    var peer = given().inTerm(3).follower();
    for (var i = 0; i < 5; i++) {
      peer.receives(envelope(other, append(9, P2, at(term(0), index(0)))));
    }
    assertThat(peer.term()).isEqualTo(Term.of(3));
    peer.sends(P2, new OtherGroup(P1));
    assertThat(peer.events(RaftEvent.OtherGroupDetected.class))
        .containsExactly(new RaftEvent.OtherGroupDetected("group", P1, P2, other, GROUP));
    peer.receives(envelope(other, new OtherGroup(P3)));
    peer.sendsNothing();
  }

  @Test
  @DisplayName("a peer reports and answers at most MAX_PEERS peers of other groups")
  void manyPeersOfOtherGroups() {
    var peer = given().follower();
    for (var round = 0; round < 3; round++) {
      for (var i = 0; i < 2 * Configuration.MAX_PEERS; i++) {
        peer.receives(
            envelope(GroupId.of(7), append(9, PeerId.of("other-" + i), at(term(0), index(0)))));
      }
    }
    assertThat(peer.events(RaftEvent.OtherGroupDetected.class)).hasSize(Configuration.MAX_PEERS);
    assertThat(peer.sent(OtherGroup.class)).hasSize(Configuration.MAX_PEERS);
  }
}
