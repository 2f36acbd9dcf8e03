package io.pekkoraft.internal.core.raft.feature.repair;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P1;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.entry;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.inRound;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.incarnationOf;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.rejected;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.requestVote;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.snapshot;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.ReadConsistency;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.Completeness;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendRejected;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.EntryMissing;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVote;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVoteReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.RepairReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.RepairRequest;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.SnapshotRequest;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.VoteReply;
import io.pekkoraft.internal.core.raft.role.GivenPeer;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import io.pekkoraft.internal.core.raft.role.SnapshotDsl;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.protocol.ClientMessage;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how a peer behaves after it has lost data, and how the leader repairs it. Such a peer is
 * called incomplete, and does not vote until it has been repaired.
 */
class RepairTest {
  private static final LogPosition FIRST = at(term(1), index(1));
  private static final SnapshotMeta LOST = snapshot(at(term(1), index(5)), "abc");

  private static GivenPeer incomplete() {
    return given().inTerm(1).withEntriesOfTerms(1).afterJournalLoss(7);
  }

  private static long requestsRepair(PeerUnderTest peer) {
    peer.receives(append(1, P2, FIRST));
    return peer.sent(RepairRequest.class).get(0).number();
  }

  @Test
  @DisplayName("an incomplete peer reports its loss, and neither votes nor campaigns")
  void incompletePeerAbstains() {
    var peer = incomplete().follower();

    peer.electionTimerExpires();
    peer.receives(new TimeoutNow(P2, term(1)));
    assertThat(peer.role()).isEqualTo(Role.FOLLOWER);
    peer.receives(new PreVote(P3, term(1), FIRST), requestVote(P3, 2, FIRST));

    assertThat(peer.sent(PreVoteReply.class))
        .extracting(PreVoteReply::granted)
        .containsExactly(false);
    assertThat(peer.sent(VoteReply.class)).extracting(VoteReply::granted).containsExactly(false);
    assertThat(peer.events(RaftEvent.DataLost.class)).hasSize(1);
  }

  @Test
  @DisplayName("an incomplete sole voter does not lead, and explains what an operator can do")
  void soleVoter() {
    var peer = incomplete().ofPeers(1).follower();
    var explanation = TestInbox.<Explanation>create();

    peer.electionTimerExpires();
    peer.receives(new ClientMessage.Explain(explanation.getRef()));

    assertThat(peer.role()).isEqualTo(Role.FOLLOWER);
    assertThat(explanation.receiveMessage().problems().get(0).description())
        .contains("has lost data", "pekko-raft recover");
  }

  @Test
  @DisplayName("an incomplete peer acknowledges nothing until its own request is answered")
  void silentWithoutBarrier() {
    var peer = incomplete().follower();
    var number = requestsRepair(peer);

    peer.receives(new RepairReply(P2, term(1), number - 1, index(1)));
    peer.receives(append(1, P2, FIRST, entry(1, "x")), append(1, P2, FIRST));

    assertThat(peer.sent(PeerMessage.Reply.class)).hasOnlyElementsOfType(RepairRequest.class);
    assertThat(peer.lastIndex()).isEqualTo(1);
  }

  @Test
  @DisplayName("a peer is complete when its log contains the repair barrier, and not before")
  void completeAtBarrier() {
    var peer = incomplete().follower();
    peer.receives(new RepairReply(P2, term(1), requestsRepair(peer), index(3)));

    peer.receives(append(1, P2, FIRST, entry(1, "x")));
    assertThat(peer.status().dataLoss()).isPresent();

    peer.receives(append(1, P2, at(term(1), index(2)), entry(1, "barrier")));
    assertThat(peer.status().dataLoss()).isEmpty();
    assertThat(peer.written()).endsWith(new Completeness(true, 7));
    assertThat(peer.events(RaftEvent.DataRepaired.class)).hasSize(1);
  }

  @Test
  @DisplayName("a leader answers a repair request when the others have committed a new entry")
  void leaderCommitsBarrier() {
    var leader = given().replicatingLeader();
    var request = new RepairRequest(P2, term(1), 42, incarnationOf(P2));

    leader.receives(request, request, inRound(0, accepted(P2, 1)));
    assertThat(leader.sent(RepairReply.class)).isEmpty();
    assertThat(leader.status().followers().get(P2).matchIndex()).isEqualTo(index(0));

    leader.receives(accepted(P3, 2), request);
    assertThat(leader.sent(RepairReply.class))
        .containsExactly(new RepairReply(P1, term(1), 42, index(2)));
  }

  @Test
  @DisplayName("a leader tells a follower that rejects an entry which it has acknowledged")
  void leaderNoticesMissingEntry() {
    var leader = given().replicatingLeader();
    leader.heartbeats();

    leader.receives(rejected(P2, 1, LogPosition.ORIGIN));

    assertThat(leader.sentTo(P2, EntryMissing.class))
        .containsExactly(new EntryMissing(P1, term(1), index(1), incarnationOf(P2)));
  }

  @Test
  @DisplayName("a follower records a loss only if it lacks an entry that it has acknowledged")
  void followerChecksSuspicion() {
    var peer = given().inTerm(1).withEntriesOfTerms(1).follower();
    var second = index(2);

    peer.receives(
        new EntryMissing(P2, term(1), index(1), incarnationOf(P1)),
        new EntryMissing(P2, term(1), second, incarnationOf(P3)));
    assertThat(peer.written()).isEmpty();

    peer.receives(new EntryMissing(P2, term(1), second, incarnationOf(P1)));
    assertThat(peer.written()).containsExactly(new Completeness(false, 0));
    assertThat(peer.events(RaftEvent.DataLost.class)).hasSize(1);
  }

  @Test
  @DisplayName(
      "a follower records a loss if a truncated entry is back in place of an acknowledged one")
  void truncatedEntryIsBack() {
    var peer = given().inTerm(2).withEntriesOfTerms(1, 1, 1).follower();
    peer.receives(append(2, P2, at(term(2), index(2))));

    peer.receives(new EntryMissing(P2, term(2), index(1), incarnationOf(P1)));
    assertThat(peer.status().dataLoss()).isEmpty();

    peer.receives(new EntryMissing(P2, term(2), index(2), incarnationOf(P1)));
    assertThat(peer.status().dataLoss()).isPresent();
  }

  @Test
  @DisplayName("a rejection of an older term's entries confirms no round of the current leader")
  void outdatedRejectionHasNoRound() {
    var peer = incomplete().inTerm(2).follower();

    peer.receives(inRound(99, append(1, P2, FIRST)));

    assertThat(peer.sent(AppendRejected.class))
        .extracting(AppendRejected::round)
        .containsExactly(0L);
  }

  @Test
  @DisplayName(
      "a peer without its snapshot stores entries, but neither applies them nor answers reads")
  void lostSnapshot() {
    var peer = given().inTerm(1).withLostSnapshot(LOST).follower();

    peer.receives(append(1, P2, LOST.position(), 6, entry(1, "x")));

    peer.sends(P2, new SnapshotRequest(P1, term(1), index(5), incarnationOf(P1)), accepted(P1, 6));
    assertThat(peer.status().lastApplied()).isEqualTo(index(0));
    assertThat(peer.status().dataLoss().orElseThrow()).contains("a bad checksum");
    assertThat(peer.receivesRead("?", ReadConsistency.atLeast(index(0))).receiveMessage().isError())
        .isTrue();
  }

  @Test
  @DisplayName("a sole voter without its snapshot stops with the reason")
  void soleVoterWithoutSnapshot() {
    var alone = VersionedConfiguration.initial(Configuration.of(List.of(P1)));

    assertThatThrownBy(
            () -> given().inTerm(1).withLostSnapshot(snapshot(FIRST, "abc", alone)).follower())
        .hasMessageContaining("a bad checksum");
  }

  @Test
  @DisplayName("a leader does not hand its leadership to a follower that it refills")
  void noTransferDuringRefill() {
    var leader =
        given().inTerm(1).withSnapshot(LOST, SnapshotDsl.state("abc"), LOST.position()).leader();
    leader.receives(new SnapshotRequest(P2, leader.status().term(), index(5), incarnationOf(P2)));
    assertThat(leader.receivesTransferTo(P2).receiveMessage().getError())
        .hasMessageContaining("has lost its state");
  }

  @Test
  @DisplayName("an interim leader appends nothing, answers no read, and steps down after a timeout")
  void interimLeader() {
    var peer = given().inTerm(1).withLostSnapshot(LOST).follower();
    peer.receives(append(1, P2, LOST.position(), 6, entry(1, "x")));
    peer.electionTimerExpires();
    var tooFarBehind = new PreVote(P3, term(1), FIRST);
    var behind = new PreVote(P3, term(1), LOST.position());
    peer.receives(tooFarBehind, behind, behind);
    assertThat(peer.role()).isEqualTo(Role.FOLLOWER);

    peer.receives(behind, new PreVoteReply(P3, term(1), term(1), true, incarnationOf(P3)));
    peer.receives(new VoteReply(P3, term(2), true, incarnationOf(P3)));

    assertThat(peer.role()).isEqualTo(Role.LEADER);
    assertThat(peer.lastIndex()).isEqualTo(6);
    assertThat(peer.receivesRead("?", ReadConsistency.atLeast(index(0))).receiveMessage().isError())
        .isTrue();
    peer.electionTimerExpires();
    assertThat(peer.role()).isEqualTo(Role.FOLLOWER);
  }
}
