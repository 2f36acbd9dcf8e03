package io.pekkoraft.internal.core.raft.leader;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P1;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.entry;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.inRound;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.proposal;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.rejected;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftStatus.FollowerStatus;
import io.pekkoraft.admin.RaftStatus.FollowerStatus.State;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.common.values.RaftStatusValue.FollowerValue;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.EntriesAppended;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Flush;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import io.pekkoraft.internal.core.raft.rules.apply.TextCodec.Text;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.protocol.ClientMessage.Read;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/** Tests how a leader replicates its log to the followers (§5.3). */
class ReplicatorTest {
  private static FollowerStatus progress(PeerUnderTest leader, PeerId follower) {
    return leader.status().followers().get(follower);
  }

  private static Read<String> read() {
    return new Read<>(new Text("?"), TestInbox.<StatusReply<String>>create().getRef());
  }

  private static List<LogEntry> entriesSentTo(PeerUnderTest leader, PeerId follower) {
    return leader.sentTo(follower, AppendEntries.class).stream()
        .flatMap(message -> message.entries().entries().stream())
        .toList();
  }

  @Nested
  @DisplayName("Sending entries")
  class Entries {

    @Test
    @DisplayName("proposals that are in the mailbox together share one batch")
    void batchesProposals() {
      var leader = given().replicatingLeader();
      leader.receives(proposal("a"), proposal("b"), proposal("c"));
      var sent = leader.sent(AppendEntries.class);
      assertThat(sent).hasSize(2);
      assertThat(sent.get(0).entries().size()).isEqualTo(3);
      assertThat(sent.get(0).entries()).isSameAs(sent.get(1).entries());
      assertThat(leader.written()).hasSize(1);
      assertThat(leader.written(EntriesAppended.class).get(0).entries())
          .isSameAs(sent.get(0).entries());
    }

    @Test
    @DisplayName("a full batch is sent before the mailbox is empty")
    void fullBatch() {
      var leader = given().withSettings("replication.max-batch-size = 100").replicatingLeader();
      var request = proposal("x".repeat(60));
      leader.kit().run(request);
      assertThat(leader.sentTo(P2, AppendEntries.class)).isEmpty();
      leader.kit().run(request);
      assertThat(leader.sentTo(P2, AppendEntries.class)).hasSize(2);
    }

    @Test
    @DisplayName("a Flush message sends nothing if no entry was appended since the last batch")
    void emptyFlush() {
      var leader = given().replicatingLeader();
      leader.receives(new Flush());
      leader.sendsNothing();
      assertThat(leader.written()).isEmpty();
    }

    @Test
    @DisplayName(
        "a leader probes a follower first, and then sends entries without waiting for replies")
    void pipelines() {
      var leader = given().leader();
      leader.receivesProposal("a");
      assertThat(leader.sentTo(P2, AppendEntries.class)).isEmpty();
      leader.receives(accepted(P2, 1));
      leader.receivesProposal("b");
      leader.receivesProposal("c");
      assertThat(leader.sentTo(P2, AppendEntries.class)).hasSize(3);
      assertThat(progress(leader, P2))
          .isEqualTo(new FollowerValue(LogIndex.of(1), LogIndex.of(5), State.REPLICATE));
    }

    @Test
    @DisplayName("the in-flight window limits the number of messages in flight")
    void limitsMessagesInFlight() {
      var leader =
          given().withSettings("replication.max-in-flight-messages = 2").replicatingLeader();
      for (var i = 0; i < 5; i++) {
        leader.receivesProposal("c" + i);
      }
      assertThat(leader.sentTo(P2, AppendEntries.class)).hasSize(2);
      leader.receives(accepted(P2, 2));
      assertThat(entriesSentTo(leader, P2)).hasSize(5);
    }

    @Test
    @DisplayName("a batch exceeds max-batch-size only if it consists of a single entry")
    void limitsTheBatchSize() {
      var leader = given().withSettings("replication.max-batch-size = 30").replicatingLeader();
      leader.receives(proposal("a"), proposal("b"), proposal("x".repeat(100)));
      assertThat(leader.sentTo(P2, AppendEntries.class).stream().map(m -> m.entries().size()))
          .containsExactly(2, 1);
    }

    @Test
    @DisplayName("after a probe, replication begins with an empty in-flight window")
    void windowAfterRejection() {
      var leader =
          given().withSettings("replication.max-in-flight-messages = 2").replicatingLeader();
      leader.receivesProposal("a");
      leader.receivesProposal("b");
      leader.receives(rejected(P2, 3, at(term(1), index(1))), accepted(P2, 2));
      leader.clearOutput();
      leader.receivesProposal("c");
      assertThat(leader.sentTo(P2, AppendEntries.class)).isNotEmpty();
    }
  }

  @Nested
  @DisplayName("Heartbeats")
  class Heartbeats {

    @Test
    @DisplayName(
        "a heartbeat that is due is sent with the next command, without waiting for the timer")
    void heartbeatDueAtACommand() {
      var leader = given().replicatingLeader();
      var request = proposal("x");
      leader.kit().run(request);
      leader.sendsNothing();
      leader.advanceTime(Duration.ofMillis(51));
      leader.kit().run(request);
      leader.sends(P2, append(1, P1, at(term(1), index(1)), 1, entry(1, "x")));
      leader.sends(P3, append(1, P1, at(term(1), index(1)), 1, entry(1, "x")));
    }

    @Test
    @DisplayName(
        "a heartbeat that is due is sent with the next read, without waiting for the timer")
    void heartbeatDueAtARead() {
      var leader = given().replicatingLeader();
      leader.advanceTime(Duration.ofMillis(51));
      leader.kit().run(read());
      assertThat(leader.sent(AppendEntries.class)).hasSize(2);
    }

    @Test
    @DisplayName("in a backlog of reads, a heartbeat that is due waits for at most 64 reads")
    void heartbeatDueInBacklogOfReads() {
      var leader = given().replicatingLeader();
      leader.kit().run(read());
      leader.advanceTime(Duration.ofMillis(51));
      for (var i = 0; i < 64; i++) {
        leader.kit().run(read());
      }
      assertThat(leader.sent(AppendEntries.class)).hasSize(2);
    }

    @Test
    @DisplayName("a regular heartbeat may be coalesced if the follower has all entries")
    void coalescedHeartbeat() {
      var leader = given().replicatingLeader();
      leader.heartbeats();
      assertThat(leader.coalescedTo()).containsExactly(P2, P3);
      leader.receivesProposal("a");
      leader.receives(accepted(P2, 2));
      leader.clearOutput();
      leader.heartbeats();
      assertThat(leader.sentTo(P3, AppendEntries.class)).hasSize(1);
      assertThat(leader.coalescedTo()).as("P3 has not answered yet").containsExactly(P2);
    }

    @Test
    @DisplayName("messages that carry entries or confirm a read are not coalesced")
    void notCoalesced() {
      var leader = given().leader();
      leader.heartbeats();
      assertThat(leader.sent()).as("a new leader probes").isNotEmpty();
      leader.receives(accepted(P2, 1), accepted(P3, 1));
      leader.receivesRead("?");
      leader.advanceTime(Duration.ofMillis(50));
      leader.receivesProposal("a");
      assertThat(leader.sent(AppendEntries.class))
          .as("the read has started a round")
          .hasSizeGreaterThan(4);
      assertThat(leader.coalescedTo()).isEmpty();
    }
  }

  @Nested
  @DisplayName("Finding the position of a follower")
  class Probing {

    @Test
    @DisplayName(
        "after lost messages the leader probes again, and the follower receives all entries")
    void lostMessages() {
      var leader =
          given().withSettings("replication.max-in-flight-messages = 2").replicatingLeader();
      leader.receivesProposal("a");
      leader.receivesProposal("b");
      leader.receivesProposal("c");
      leader.clearOutput();
      // All messages were lost. The heartbeat refers to the last entry sent, so p2 rejects it.
      leader.heartbeats();
      leader.sends(P2, append(1, P1, at(term(1), index(3)), 1));
      leader.receives(rejected(P2, 3, at(term(1), index(1))));
      assertThat(progress(leader, P2).state()).isEqualTo(State.PROBE);
      leader.sends(
          P2, append(1, P1, at(term(1), index(1)), 1, entry(1, "a"), entry(1, "b"), entry(1, "c")));
    }

    @Test
    @DisplayName("a lost probe is repeated with the next heartbeat")
    void lostProbe() {
      var leader = given().leader();
      leader.heartbeats();
      leader.sends(
          P2,
          append(
              1,
              P1,
              at(term(0), index(0)),
              LogEntry.format(Term.of(1), FormatVersions.SUPPORTED.newest())));
    }

    @Test
    @DisplayName(
        "late replies to messages from before a probe neither end the probe nor start another one")
    void lateReplies() {
      var leader = given().withSettings("replication.max-batch-size = 1").leader();
      leader.receives(accepted(P2, 1));
      for (var command : List.of("a", "b", "c", "d")) {
        leader.receivesProposal(command);
      }
      // p2 accepts the first message and rejects later ones. Its replies arrive out of order.
      var late = inRound(0, rejected(P2, 4, at(term(1), index(1))));
      leader.receives(inRound(0, rejected(P2, 3, at(term(1), index(1)))));
      leader.clearOutput();
      leader.receives(inRound(0, accepted(P2, 2)), late);
      assertThat(leader.sentTo(P2, AppendEntries.class)).isEmpty();
      assertThat(progress(leader, P2).state()).isEqualTo(State.PROBE);

      leader.receives(inRound(1, accepted(P2, 2)));
      assertThat(leader.sentTo(P2, AppendEntries.class)).hasSize(3);

      leader.receives(late);
      assertThat(progress(leader, P2).state()).isEqualTo(State.REPLICATE);
      assertThat(leader.sentTo(P2, AppendEntries.class)).hasSize(3);
    }

    @Test
    @DisplayName("late rejections change nothing")
    void lateRejection() {
      var leader = given().inTerm(1).withEntriesOfTerms(1, 1, 1).leader();
      leader.receives(accepted(P2, Term.of(2), 4));
      leader.clearOutput();
      leader.receives(
          rejected(P2, Term.of(2), 3, at(term(1), index(1))),
          rejected(P2, Term.of(2), 0, at(term(0), index(0))));
      leader.sendsNothing();
      assertThat(progress(leader, P2).state()).isEqualTo(State.REPLICATE);
      assertThat(progress(leader, P2).matchIndex()).isEqualTo(LogIndex.of(4));
    }

    @Test
    @DisplayName("an acknowledgement of an index beyond the end of the log changes nothing")
    void acknowledgementAfterTheEnd() {
      var leader = given().leader();
      leader.receives(accepted(P2, 99));
      assertThat(leader.commitIndex()).isZero();
      assertThat(progress(leader, P2).matchIndex()).isEqualTo(LogIndex.ZERO);
    }

    @Test
    @DisplayName(
        "repeated rejections by a follower that has lost acknowledged entries trigger no new"
            + " messages")
    void followerThatLostItsDisk() {
      var leader = given().inTerm(1).withEntriesOfTerms(1, 1, 1).leader();
      leader.receives(accepted(P2, Term.of(2), 4));
      leader.heartbeats();
      leader.receives(rejected(P2, Term.of(2), 4, at(term(0), index(0))));
      leader.clearOutput();
      for (var i = 0; i < 100; i++) {
        leader.receives(rejected(P2, Term.of(2), 4, at(term(0), index(0))));
      }
      leader.sendsNothing();
    }

    @Test
    @DisplayName("invalid indexes in a rejection do not disturb replication")
    void invalidIndexes() {
      for (var previous : new long[] {0, 1, 5, Long.MAX_VALUE}) {
        for (var hint : new long[] {0, 5, Long.MAX_VALUE}) {
          var leader = given().inTerm(1).withEntriesOfTerms(1, 1, 1).leader();
          leader.receives(rejected(P2, Term.of(2), previous, at(term(1), index(hint))));
          leader.receives(accepted(P2, Term.of(2), 4));
          assertThat(leader.commitIndex())
              .as("after a rejection of %s with hint %s", previous, hint)
              .isEqualTo(4);
        }
      }
    }
  }
}
