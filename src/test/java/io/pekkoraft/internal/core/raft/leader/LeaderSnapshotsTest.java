package io.pekkoraft.internal.core.raft.leader;

import static io.pekkoraft.internal.core.raft.leader.LeaderWithSnapshot.SETTINGS;
import static io.pekkoraft.internal.core.raft.leader.LeaderWithSnapshot.SNAPSHOT;
import static io.pekkoraft.internal.core.raft.leader.LeaderWithSnapshot.SNAPSHOT_LENGTH;
import static io.pekkoraft.internal.core.raft.leader.LeaderWithSnapshot.accepted;
import static io.pekkoraft.internal.core.raft.leader.LeaderWithSnapshot.commitsThreeCommands;
import static io.pekkoraft.internal.core.raft.leader.LeaderWithSnapshot.leader;
import static io.pekkoraft.internal.core.raft.leader.LeaderWithSnapshot.leaderWithEmptyFollower;
import static io.pekkoraft.internal.core.raft.leader.LeaderWithSnapshot.rejected;
import static io.pekkoraft.internal.core.raft.leader.LeaderWithSnapshot.reply;
import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P1;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P4;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.incarnationOf;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.ack;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.bytes;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.snapshot;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.state;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.transfer;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.RaftStatus.FollowerStatus;
import io.pekkoraft.admin.RaftStatus.FollowerStatus.State;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.raft.persistence.SnapshotReader;
import io.pekkoraft.internal.core.raft.persistence.SnapshotReader.Read;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter.Take;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.DiscoverGroup;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.GroupDiscovered;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshot;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshotReply;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.ChunkNotRead;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.ChunkRead;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotTaken;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Taken;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotAck.Decision;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotChunk;
import io.pekkoraft.protocol.ClientMessage;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/**
 * Tests how a leader sends its snapshot to a follower (§7). The tests start from {@link
 * LeaderWithSnapshot}. With the settings of that fixture, the leader considers a follower
 * unresponsive during a snapshot transfer after two heartbeats without a reply.
 */
class LeaderSnapshotsTest {
  private static FollowerStatus progressOfP2(PeerUnderTest leader) {
    return leader.status().followers().get(P2);
  }

  private static List<SnapshotChunk> chunksSentToP2(PeerUnderTest leader) {
    return leader.sentTo(P2, InstallSnapshot.class).stream().map(InstallSnapshot::chunk).toList();
  }

  @Test
  @DisplayName(
      "a new voter may take longer than catch-up-timeout to load its snapshot, while it answers")
  void slowLoading() {
    var leader = leader(SETTINGS);
    var p4 = PeerId.of("p4");
    var change = TestInbox.<StatusReply<VersionedConfiguration>>create();
    leader.receives(
        new ClientMessage.ChangeMembership(
            leader.status().configuration().change().add(p4), change.getRef()));
    var emptyLog = rejected(p4, 6, at(term(0), index(0)));
    var allWritten = reply(SNAPSHOT.length(), Decision.ACCEPTED).ack();
    leader.receives(emptyLog);
    leader.receives(new InstallSnapshotReply(p4, Term.of(2), allWritten, incarnationOf(p4)));

    leader.heartbeatsFor(Duration.ofSeconds(15), accepted(P3, 6), emptyLog);
    assertThat(change.getAllReceived()).isEmpty();

    leader.heartbeatsFor(Duration.ofSeconds(15), accepted(P3, 6));
    assertThat(change.receiveMessage().isError()).isTrue();
  }

  @Test
  @DisplayName("a transfer that a running follower does not accept for 5 minutes is ended")
  void neverAccepted() {
    var leader = leaderWithEmptyFollower();

    leader.heartbeatsFor(
        Duration.ofSeconds(302), accepted(P3, 6), rejected(P2, 5, at(term(0), index(0))));

    assertThat(leader.drainSnapshotReads(SnapshotReader.KeepOpen.class))
        .contains(new SnapshotReader.KeepOpen(List.of()));
    assertThat(chunksSentToP2(leader))
        .last()
        .extracting(SnapshotChunk::transfer)
        .isEqualTo(transfer(2));
  }

  @Nested
  @DisplayName("Sending")
  class Sending {
    @Test
    @DisplayName(
        "if the leader has discarded a follower's next entry, it sends an empty chunk to learn how"
            + " much of the snapshot the follower has")
    void beginsWithAProbe() {
      var leader = leaderWithEmptyFollower();
      assertThat(chunksSentToP2(leader))
          .singleElement()
          .satisfies(chunk -> {
            assertThat(chunk.meta()).isEqualTo(SNAPSHOT);
            assertThat(chunk.content().size()).isZero();
            assertThat(chunk.transfer()).isEqualTo(transfer(1));
          });
      assertThat(progressOfP2(leader).state()).isEqualTo(State.SNAPSHOT);
    }

    @Test
    @DisplayName("a follower whose next entry is in the log is sent entries")
    void sendsEntriesIfPossible() {
      var leader = leader(SETTINGS);
      leader.receives(accepted(P2, 5));
      assertThat(chunksSentToP2(leader)).isEmpty();
      assertThat(leader.sentTo(P2, AppendEntries.class)).isNotEmpty();
    }

    @Test
    @DisplayName("the snapshot is read and sent in chunks, a window at a time")
    void sendsAWindowAtATime() {
      var leader = leaderWithEmptyFollower();
      leader.clearOutput();
      leader.receives(reply(0, Decision.ACCEPTED));
      var ranges = leader.drainSnapshotReads(Read.class).stream().map(Read::range).toList();
      assertThat(ranges).extracting(range -> range.offset()).containsExactly(0L, 4L);

      leader.receives(new ChunkRead(ranges.get(0), bytes("a,b,")));
      assertThat(chunksSentToP2(leader))
          .singleElement()
          .satisfies(chunk -> assertThat(chunk.content()).isEqualTo(bytes("a,b,")));

      leader.receives(reply(4, Decision.ACCEPTED));
      assertThat(leader.drainSnapshotReads(Read.class))
          .extracting(read -> read.range().offset())
          .containsExactly(8L);
    }

    @Test
    @DisplayName("during the transfer only heartbeats without entries are sent")
    void noEntries() {
      var leader = leaderWithEmptyFollower();
      leader.clearOutput();
      commitsThreeCommands(leader);
      leader.heartbeats();
      assertThat(leader.sentTo(P2, AppendEntries.class))
          .isNotEmpty()
          .allSatisfy(message -> {
            assertThat(message.entries().isEmpty()).isTrue();
            assertThat(message.previous().index().isAtLeast(index(5))).isTrue();
          });
      assertThat(leader.sentTo(P3, AppendEntries.class))
          .anyMatch(message -> !message.entries().isEmpty());
    }

    @Test
    @DisplayName("rejected AppendEntries do not restart the transfer")
    void rejectionsDoNotRestart() {
      var leader = leaderWithEmptyFollower();
      leader.receives(reply(0, Decision.ACCEPTED));
      leader.drainSnapshotReads();
      leader.clearOutput();
      leader.receives(rejected(P2, 5, at(term(0), index(0))));
      leader.heartbeats();
      leader.receives(rejected(P2, 6, at(term(0), index(0))));
      assertThat(chunksSentToP2(leader)).isEmpty();
      assertThat(leader.drainSnapshotReads(Read.class)).isEmpty();
    }

    @Test
    @DisplayName(
        "while the leader is reading a chunk from its disk, it does not probe the follower again")
    void slowReading() {
      var leader = leaderWithEmptyFollower();
      leader.receives(reply(0, Decision.ACCEPTED));
      var ranges = leader.drainSnapshotReads(Read.class).stream().map(Read::range).toList();
      leader.clearOutput();
      for (var i = 0; i < 5; i++) {
        leader.heartbeats();
      }
      leader.receives(new ChunkRead(ranges.get(0), bytes("a,b,")));
      leader.heartbeats();
      leader.heartbeats();
      leader.receives(new ChunkRead(ranges.get(1), bytes("c,d,")));
      assertThat(chunksSentToP2(leader))
          .extracting(SnapshotChunk::content)
          .containsExactly(bytes("a,b,"), bytes("c,d,"));

      leader.clearOutput();
      leader.heartbeats();
      leader.heartbeats();
      assertThat(chunksSentToP2(leader))
          .singleElement()
          .matches(chunk -> chunk.content().size() == 0);
    }

    @Test
    @DisplayName("a chunk that was read for an ended transfer is not sent")
    void chunkOfAnEndedTransfer() {
      var leader = leaderWithEmptyFollower();
      leader.receives(reply(0, Decision.ACCEPTED));
      var range = leader.drainSnapshotReads(Read.class).get(0).range();
      leader.receives(reply(SNAPSHOT_LENGTH, Decision.INSTALLED));
      leader.clearOutput();
      leader.receives(new ChunkRead(range, bytes("a,b,")));
      assertThat(chunksSentToP2(leader)).isEmpty();
    }

    @Test
    @DisplayName(
        "when the follower has installed the snapshot, the leader sends the entries after it")
    void sendsEntriesAfterInstallation() {
      var leader = leaderWithEmptyFollower();
      leader.clearOutput();
      leader.receives(reply(SNAPSHOT_LENGTH, Decision.INSTALLED));
      assertThat(progressOfP2(leader).matchIndex()).isEqualTo(index(5));
      assertThat(progressOfP2(leader).state()).isEqualTo(State.PROBE);
      assertThat(leader.sentTo(P2, AppendEntries.class))
          .singleElement()
          .satisfies(message -> {
            assertThat(message.previous()).isEqualTo(at(term(1), index(5)));
            assertThat(message.entries().size()).isEqualTo(1);
          });
    }

    @Test
    @DisplayName(
        "a reply changes nothing if it belongs to another transfer or comes from a follower that is"
            + " not being sent a snapshot")
    void otherTransfer() {
      var leader = leaderWithEmptyFollower();
      leader.receives(
          reply(transfer(7), SNAPSHOT_LENGTH, Decision.INSTALLED),
          new InstallSnapshotReply(
              P3,
              Term.of(2),
              ack(transfer(1), SNAPSHOT_LENGTH, Decision.INSTALLED),
              incarnationOf(P3)));
      assertThat(progressOfP2(leader).state()).isEqualTo(State.SNAPSHOT);
      assertThat(progressOfP2(leader).matchIndex()).isEqualTo(index(0));
    }

    @Test
    @DisplayName("the transfer ends when the follower can continue with the log")
    void logIsEnough() {
      var leader = leaderWithEmptyFollower();
      leader.receives(accepted(P2, 6));
      assertThat(progressOfP2(leader).state()).isNotEqualTo(State.SNAPSHOT);
      leader.clearOutput();
      leader.heartbeats();
      leader.heartbeats();
      assertThat(chunksSentToP2(leader)).isEmpty();
    }
  }

  @Nested
  @DisplayName("A silent follower")
  class SilentFollower {
    @Test
    @DisplayName("a silent follower is probed again after resend-after-heartbeats heartbeats")
    void silentFollower() {
      var leader = leaderWithEmptyFollower();
      leader.clearOutput();
      leader.heartbeats();
      assertThat(chunksSentToP2(leader)).isEmpty();
      leader.heartbeats();
      assertThat(chunksSentToP2(leader))
          .singleElement()
          .matches(chunk -> chunk.content().size() == 0);
    }

    @Test
    @DisplayName(
        "a follower that answers again keeps receiving the old snapshot if the log still has the"
            + " entries after it")
    void continuesAfterASilence() {
      var leader = leaderWithEmptyFollower();
      leader.heartbeats();
      leader.heartbeats();
      leader.receives(reply(0, Decision.ACCEPTED));
      assertThat(leader.drainSnapshotReads(Read.class)).hasSize(2);
    }

    @Test
    @DisplayName(
        "a follower that answers after its transfer was given up is sent the newest snapshot")
    void newestAfterASilence() {
      var leader = leaderWithEmptyFollower();
      leader.heartbeatsFor(Duration.ofSeconds(301), accepted(P3, 6));
      commitsThreeCommands(leader);
      var newest = snapshot(at(term(2), index(9)), "more");
      leader.receives(new Taken(newest));
      leader.clearOutput();
      leader.receives(reply(0, Decision.ACCEPTED), rejected(P2, 9, at(term(0), index(0))));
      assertThat(leader.drainSnapshotReads(Read.class)).isEmpty();
      assertThat(chunksSentToP2(leader))
          .singleElement()
          .satisfies(chunk -> {
            assertThat(chunk.meta()).isEqualTo(newest);
            assertThat(chunk.transfer()).isEqualTo(transfer(2));
          });
    }
  }

  @Nested
  @DisplayName("A lost disk")
  class LostDisk {
    @Test
    @DisplayName("the leader resets the progress of a learner that loses its disk after a snapshot")
    void learnerLosesDisk() {
      var configuration =
          Configuration.of(PeerId.setOf("p1", "p2", "p3")).withLearners(PeerId.setOf("p4"));
      var known = VersionedConfiguration.initial(configuration);
      var first = snapshot(at(term(1), index(5)), "a,b,c,d,e", known);
      var leader =
          given()
              .inTerm(1)
              .withSettings(SETTINGS)
              .withSnapshot(first, state("a"), at(term(1), index(5)))
              .leader();
      commitsThreeCommands(leader);
      leader.receives(new Taken(snapshot(at(term(2), index(9)), "more", known)));
      leader.receives(rejected(P4, 9, at(term(0), index(0))));
      leader.receives(
          new InstallSnapshotReply(
              P4, Term.of(2), ack(transfer(1), 4, Decision.INSTALLED), incarnationOf(P4)));
      assertThat(leader.status().followers().get(P4).matchIndex()).isEqualTo(index(9));

      leader.receives(
          new DiscoverGroup(
              P4,
              Incarnation.of(7),
              Configuration.NONE,
              Optional.of(incarnationOf(P1)),
              Optional.empty()));
      assertThat(leader.sentTo(P4, GroupDiscovered.class)).hasSize(1);
      assertThat(leader.status().followers().get(P4).matchIndex()).isEqualTo(LogIndex.ZERO);
    }
  }

  @Nested
  @DisplayName("Unreadable snapshots")
  class Unreadable {
    @Test
    @DisplayName("a snapshot that can't be read is replaced by a new one, which is sent instead")
    void replacesAnUnreadableSnapshot() {
      var leader = leaderWithEmptyFollower();
      leader.receives(reply(0, Decision.ACCEPTED));
      var range = leader.drainSnapshotReads(Read.class).get(0).range();
      leader.drainSnapshotWrites();
      leader.receives(new ChunkNotRead(range, "on purpose"));
      assertThat(leader.drainSnapshotWrites(Take.class)).hasSize(1);

      var another = snapshot(at(term(2), index(6)), "a,b,c,d,e");
      leader.clearOutput();
      leader.receives(new Taken(another));
      leader.heartbeats();
      leader.receives(rejected(P2, 6, at(term(0), index(0))));
      assertThat(chunksSentToP2(leader))
          .isNotEmpty()
          .allSatisfy(chunk -> assertThat(chunk.meta()).isEqualTo(another));
    }

    @Test
    @DisplayName(
        "the leader logs an unreadable snapshot once, even if several transfers fail to read it")
    void staysUnreadable() {
      var leader = leaderWithEmptyFollower();
      leader.kit().clearLog();
      for (var number = 1; number <= 3; number++) {
        leader.receives(reply(transfer(number), 0, Decision.ACCEPTED));
        var range = leader.drainSnapshotReads(Read.class).get(0).range();
        leader.receives(
            new ChunkNotRead(range, "on purpose"),
            new NotTaken(at(term(2), index(6)), "on purpose"));
        leader.heartbeats();
      }
      assertThat(leader.kit().getAllLogEntries())
          .filteredOn(line -> line.message().contains("can't read its snapshot"))
          .hasSize(1);
    }

    @Test
    @DisplayName(
        "a failed transfer starts again with the next heartbeat, not with the next batch of"
            + " entries")
    void failedTransfer() {
      var leader = leaderWithEmptyFollower();
      leader.receives(reply(0, Decision.ACCEPTED));
      leader.receives(
          new ChunkNotRead(leader.drainSnapshotReads(Read.class).get(0).range(), "on purpose"));
      leader.receives(new NotTaken(at(term(2), index(6)), "on purpose"));
      leader.clearOutput();
      leader.receivesProposal("x");
      assertThat(chunksSentToP2(leader)).isEmpty();
      leader.heartbeats();
      assertThat(chunksSentToP2(leader)).hasSize(1);
    }
  }

  @Nested
  @DisplayName("Terms")
  class Terms {
    @Test
    @DisplayName("a reply of an older term is ignored")
    void olderTerm() {
      var leader = leaderWithEmptyFollower();
      leader.receives(
          new InstallSnapshotReply(
              P2,
              Term.of(1),
              ack(transfer(1), SNAPSHOT_LENGTH, Decision.INSTALLED),
              incarnationOf(P2)));
      assertThat(progressOfP2(leader).state()).isEqualTo(State.SNAPSHOT);
    }

    @Test
    @DisplayName(
        "a reply with a newer term makes the leader step down and ends all snapshot transfers")
    void newerTerm() {
      var leader = leaderWithEmptyFollower();
      leader.receives(
          new InstallSnapshotReply(
              P2, Term.of(3), ack(transfer(1), 0, Decision.ACCEPTED), incarnationOf(P2)));
      assertThat(leader.role()).isEqualTo(Role.FOLLOWER);
      assertThat(leader.drainSnapshotReads(Read.class)).isEmpty();
    }
  }
}
