package io.pekkoraft.internal.core.raft.leader;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P1;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.inRound;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.internal.core.common.util.MessageBatcher;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexRequest;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.internal.core.raft.protocol.RequestBatch;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import io.pekkoraft.internal.core.raft.rules.apply.TextCodec.Text;
import io.pekkoraft.protocol.ClientMessage.Propose;
import io.pekkoraft.protocol.ClientMessage.Read;
import io.pekkoraft.protocol.ClientMessage.Request;
import io.pekkoraft.protocol.RaftMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how a leader answers reads with ReadIndex (thesis §6.4) and with a lease (thesis §6.4.1).
 */
class LeaderReadsTest {
  private static PeerUnderTest leader(String settings) {
    return given().withSettings(settings).replicatingLeader();
  }

  @Test
  @DisplayName("a read adds no entry to the log and sees all acknowledged commands")
  void seesAcknowledgedCommands() {
    var leader = leader("");
    leader.receivesProposal("x");
    leader.receives(accepted(P2, 2));
    var read = leader.receivesRead("?");
    leader.receives(inRound(1, accepted(P2, 2)));
    assertThat(read.receiveMessage().getValue()).isEqualTo("x");
    assertThat(leader.lastIndex()).isEqualTo(2);
  }

  @Test
  @DisplayName(
      "a read is answered only when a quorum has confirmed a heartbeat round that began after the"
          + " read arrived")
  void waitsForANewRound() {
    var leader = leader("");
    leader.receivesProposal("x");
    var read = leader.receivesRead("?");
    leader.receives(inRound(0, accepted(P2, 2)), inRound(0, accepted(P3, 2)));
    assertThat(read.hasMessages()).isFalse();
    leader.receives(inRound(1, accepted(P2, 2)));
    assertThat(read.receiveMessage().getValue()).isEqualTo("x");
  }

  @Test
  @DisplayName("reads that arrive during a heartbeat round share the next round")
  void readsShareARound() {
    var leader = leader("");
    var first = leader.receivesRead("?");
    var second = leader.receivesRead("?");
    var third = leader.receivesRead("?");
    assertThat(leader.sentTo(P2, AppendEntries.class)).hasSize(1);
    leader.receives(inRound(1, accepted(P2, 1)));
    assertThat(first.hasMessages()).isTrue();
    assertThat(second.hasMessages()).isFalse();
    assertThat(leader.sentTo(P2, AppendEntries.class)).hasSize(2);
    leader.receives(inRound(2, accepted(P2, 1)));
    assertThat(second.hasMessages() && third.hasMessages()).isTrue();
  }

  @Test
  @DisplayName(
      "with many reads, a round is sent only to the fastest quorum, and the next heartbeat reaches"
          + " the other followers")
  void asksTheFastestQuorum() {
    var leader = leader("");
    leader.receivesRead("?");
    var reads = Stream.generate(() -> leader.receivesRead("?")).limit(20).toList();
    leader.receives(inRound(1, accepted(P3, 1)));
    assertThat(leader.sentTo(P2, AppendEntries.class)).hasSize(1);
    assertThat(leader.sentTo(P3, AppendEntries.class)).hasSize(2);

    leader.heartbeats();
    leader.receives(inRound(3, accepted(P2, 1)));
    assertThat(reads).allMatch(TestInbox::hasMessages);
  }

  @Test
  @DisplayName(
      "a round for one read is sent only to the fastest quorum if the previous round served many"
          + " reads, and otherwise to all followers")
  void previousRoundDecidesTheReceivers() {
    var leader = leader("");
    // The first read begins round 1, and the other 20 reads share round 2.
    Stream.generate(() -> leader.receivesRead("?")).limit(21).toList();
    leader.receives(inRound(1, accepted(P3, 1)), inRound(2, accepted(P3, 1)));

    leader.receivesRead("?");
    assertThat(leader.sentTo(P3, AppendEntries.class)).hasSize(3);
    assertThat(leader.sentTo(P2, AppendEntries.class)).hasSize(1);

    leader.receives(inRound(3, accepted(P3, 1)));
    leader.receivesRead("?");
    assertThat(leader.sentTo(P2, AppendEntries.class)).hasSize(2);
  }

  @Test
  @DisplayName("if the messages of a round are lost, the next heartbeat confirms the read")
  void lostRound() {
    var leader = leader("");
    var read = leader.receivesRead("?");
    leader.heartbeats();
    leader.receives(inRound(2, accepted(P2, 1)));
    assertThat(read.hasMessages()).isTrue();
  }

  @Test
  @DisplayName("a client receives an error if the query handler throws or returns null")
  void failingQuery() {
    var leader = leader("");
    for (var query : List.of("!", "overflow", "null")) {
      var read = leader.receivesRead(query);
      leader.receives(accepted(P2, 1));
      assertThat(read.receiveMessage().getError()).isInstanceOf(CommandFailed.class);
    }
    assertThat(leader.role()).isEqualTo(Role.LEADER);
  }

  @Test
  @DisplayName(
      "lease reads are answered at once until the lease ends, counted from the sending of the"
          + " heartbeat")
  void answersDuringTheLease() {
    var leader = leader("reads { lease = on, max-clock-drift = 0 }");
    leader.heartbeats();
    leader.advanceTime(Duration.ofMillis(100));
    leader.receives(inRound(1, accepted(P2, 1)));
    assertThat(leader.receivesRead("?", ReadConsistency.lease()).hasMessages()).isTrue();
    // The lease lasts for the minimum election timeout of 150 ms.
    leader.advanceTime(Duration.ofMillis(49));
    assertThat(leader.receivesRead("?", ReadConsistency.lease()).hasMessages()).isTrue();
    leader.advanceTime(Duration.ofMillis(1));
    assertThat(leader.receivesRead("?", ReadConsistency.lease()).hasMessages()).isFalse();
  }

  @Test
  @DisplayName("the maximum clock drift shortens the lease")
  void clockDrift() {
    var leader = leader("reads { lease = on, max-clock-drift = 0.2 }");
    // The drift shortens the lease from 150 ms to 100 ms.
    leader.advanceTime(Duration.ofMillis(99));
    assertThat(leader.receivesRead("?", ReadConsistency.lease()).hasMessages()).isTrue();
    leader.advanceTime(Duration.ofMillis(1));
    assertThat(leader.receivesRead("?", ReadConsistency.lease()).hasMessages()).isFalse();
  }

  @Test
  @DisplayName("if leases are off, a lease read waits for a heartbeat round")
  void leaseIsOff() {
    assertThat(leader("").receivesRead("?", ReadConsistency.lease()).hasMessages()).isFalse();
  }

  @Test
  @DisplayName("the lease ends when a leadership transfer begins")
  void leaseEndsWithATransfer() {
    var leader = leader("reads.lease = on");
    assertThat(leader.receivesRead("?", ReadConsistency.lease()).hasMessages()).isTrue();
    leader.receivesTransferTo(P2);
    assertThat(leader.receivesRead("?", ReadConsistency.lease()).hasMessages()).isFalse();
  }

  @Test
  @DisplayName("after a failed transfer there is no lease if the successor may still take over")
  void noLeaseAfterAFailedTransfer() {
    var leader = leader("reads { lease = on, max-clock-drift = 0 }");
    leader.receivesTransferTo(P2);
    assertThat(leader.sentTo(P2, TimeoutNow.class)).hasSize(1);
    leader.heartbeatsFor(Duration.ofMillis(350), inRound(1, accepted(P3, 1)));
    leader.receives(accepted(P2, 1));
    assertThat(leader.receivesProposal("x").hasMessages())
        .as("the transfer has ended, so the proposal is not refused")
        .isFalse();
    assertThat(leader.receivesRead("?", ReadConsistency.lease()).hasMessages()).isFalse();
  }

  @Test
  @DisplayName(
      "a stale read is answered at once if a quorum has confirmed the leader within the allowed"
          + " staleness")
  void answersStaleReads() {
    var leader = leader("");
    leader.heartbeats();
    leader.receives(inRound(1, accepted(P2, 1)));
    leader.advanceTime(Duration.ofMillis(10));
    var stale = ReadConsistency.stale(Duration.ofMillis(10));
    assertThat(leader.receivesRead("?", stale).hasMessages()).isTrue();
    leader.advanceTime(Duration.ofMillis(1));
    assertThat(leader.receivesRead("?", stale).hasMessages()).isFalse();
  }

  @Test
  @DisplayName(
      "a follower's request for a read index is answered after a new heartbeat round is confirmed")
  void answersAReadIndexRequest() {
    var leader = leader("");
    leader.receives(new ReadIndexRequest(P3, Term.of(1), 7));
    assertThat(leader.sentTo(P3, ReadIndexReply.class)).isEmpty();
    leader.receives(inRound(1, accepted(P2, 1)));
    assertThat(leader.sentTo(P3, ReadIndexReply.class))
        .containsExactly(new ReadIndexReply(P1, Term.of(1), 7, LogIndex.of(1)));
  }

  @Test
  @DisplayName("a follower's read index is the commit index that the confirming round has carried")
  void readIndexAtArrival() {
    var leader = leader("");
    leader.receivesProposal("x");
    leader.receives(accepted(P2, 2));
    leader.receivesProposal("y");
    leader.receives(new ReadIndexRequest(P3, Term.of(1), 7));
    leader.receives(inRound(1, accepted(P2, 3)));

    assertThat(leader.sentTo(P3, AppendEntries.class).getLast().commitIndex())
        .isEqualTo(LogIndex.of(2));
    assertThat(leader.sentTo(P3, ReadIndexReply.class))
        .containsExactly(new ReadIndexReply(P1, Term.of(1), 7, LogIndex.of(2)));
  }

  @Test
  @DisplayName("a follower's read index covers the entries of earlier leaders")
  void readIndexOfNewLeader() {
    var leader = given().inTerm(1).withEntriesOfTerms(1, 1).leader();
    leader.receives(new ReadIndexRequest(P3, leader.term(), 7));
    leader.receives(inRound(1, accepted(P2, leader.term(), 3)));

    assertThat(leader.sentTo(P3, ReadIndexReply.class))
        .extracting(ReadIndexReply::index)
        .containsExactly(LogIndex.of(3));
  }

  @Test
  @DisplayName("the leader of a cluster that a standby has replaced gives out no read index")
  void outdatedCluster() {
    var leader = given().inOutdatedCluster().replicatingLeader();
    leader.receives(new ReadIndexRequest(P3, Term.of(1), 7));
    leader.heartbeats();
    leader.receives(inRound(1, accepted(P2, 1)));

    assertThat(leader.sentTo(P3, ReadIndexReply.class)).isEmpty();
    assertThat(leader.receivesRead("?").receiveMessage().getError())
        .hasMessageContaining("standby");
  }

  @Test
  @DisplayName("the reads of a batch share a round, and each counts toward the limit")
  void batch() {
    var leader = leader("reads.max-pending = 3");
    var mailbox = new ArrayList<RaftMessage>();
    var batcher = new MessageBatcher<Request<?>>(batch -> mailbox.add(new RequestBatch(batch)));
    var replies = Stream.generate(TestInbox::<StatusReply<String>>create).limit(5).toList();
    batcher.tell(new Propose<>(new Text("x"), replies.getLast().getRef()));
    replies.subList(0, 4).forEach(it -> batcher.tell(new Read<>(new Text("?"), it.getRef())));
    leader.receives(mailbox.getFirst());

    assertThat(replies.get(3).receiveMessage().getError()).isInstanceOf(Overloaded.class);
    assertThat(leader.receivesRead("?").receiveMessage().getError()).isInstanceOf(Overloaded.class);
    assertThat(replies).noneMatch(TestInbox::hasMessages);
    leader.receives(inRound(1, accepted(P2, 2)));
    for (var i : List.of(0, 1, 2, 4)) {
      assertThat(replies.get(i).receiveMessage().getValue()).isEqualTo("x");
    }
    assertThat(leader.receivesRead("?").hasMessages()).isFalse();
  }
}
