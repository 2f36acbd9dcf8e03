package io.pekkoraft.internal.core.raft.follower;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P1;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.entries;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.entry;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.inRound;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.incarnationOf;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.ack;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.bytes;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.chunk;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.probe;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.snapshot;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.state;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.transfer;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.ReadConsistency;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.Compacted;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.LogTruncated;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter.Append;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter.Finish;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter.Open;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter.Retain;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshot;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshotReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexRequest;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Appended;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotReceived;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Opened;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Received;
import io.pekkoraft.internal.core.raft.role.ExplanationTest;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotAck;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotAck.Decision;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotChunk;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotReceiver.Attempt;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/** Tests how a follower receives and installs a snapshot (§7). The leader is p2, in term 2. */
class SnapshotInstallerTest {
  private static final String CONTENT = "a,b,c,d";
  private static final SnapshotMeta META = snapshot(at(term(2), index(5)), CONTENT);

  private static InstallSnapshotReply reply(SnapshotAck ack) {
    return new InstallSnapshotReply(P1, Term.of(2), ack, incarnationOf(P1));
  }

  private static InstallSnapshotReply acceptedReply(long written) {
    return reply(ack(transfer(1), written, Decision.ACCEPTED));
  }

  private static InstallSnapshotReply installedReply() {
    return reply(ack(transfer(1), CONTENT.length(), Decision.INSTALLED));
  }

  /**
   * Delivers all chunks and confirms their writes. The follower has not read the snapshot back yet.
   */
  private static Attempt receivesAllChunks(PeerUnderTest follower) {
    follower.receives(probe(META));
    var attempt = follower.drainSnapshotWrites(Open.class).get(0).attempt();
    follower.receives(new Opened(attempt, 0), chunk(META, 0, CONTENT));
    follower.receives(new Appended(attempt, CONTENT.length()));
    follower.clearOutput();
    return attempt;
  }

  /** The snapshot writer's report that it has read the complete snapshot. */
  private static Received snapshotReceived(Attempt attempt) {
    return new Received(attempt, META, state(CONTENT));
  }

  private static PeerUnderTest installsSnapshot(PeerUnderTest follower) {
    follower.receives(snapshotReceived(receivesAllChunks(follower)));
    return follower;
  }

  @Nested
  @DisplayName("Receiving")
  class Receiving {
    @Test
    @DisplayName("the progress is published after each tenth of the snapshot")
    void publishesProgress() {
      var follower = given().inTerm(2).follower();
      follower.receives(probe(META));
      var attempt = follower.drainSnapshotWrites(Open.class).get(0).attempt();
      follower.receives(new Opened(attempt, 0), new Appended(attempt, 0), new Appended(attempt, 2));
      follower.receives(new Appended(attempt, 2), new Appended(attempt, CONTENT.length()));
      assertThat(follower.events(RaftEvent.ReceivingSnapshot.class))
          .extracting(RaftEvent.ReceivingSnapshot::percent)
          .containsExactly(20, 100);
    }

    @Test
    @DisplayName("a follower that waits for a snapshot has not caught up, however little it lacks")
    void isBehind() {
      var follower = given().inTerm(2).follower();
      follower.receives(append(2, P2, at(term(0), index(0)), 1, entry(2, "a")));
      assertThat(follower.status().hasCaughtUp()).isTrue();
      follower.receives(probe(META));
      follower.receives(new Opened(follower.drainSnapshotWrites(Open.class).get(0).attempt(), 0));
      assertThat(follower.status().hasCaughtUp()).isFalse();
    }

    @Test
    @DisplayName("the leader's first chunk opens a file, and the reply contains the file's length")
    void opensAFile() {
      var follower = given().inTerm(2).follower();
      follower.receives(probe(META));
      follower.sendsNothing();
      var open = follower.drainSnapshotWrites(Open.class).get(0);
      assertThat(open.meta()).isEqualTo(META);
      follower.receives(new Opened(open.attempt(), 3));
      follower.sends(P2, acceptedReply(3));
    }

    @Test
    @DisplayName("each chunk is written at its offset and then acknowledged")
    void writesAndAcknowledgesChunks() {
      var follower = given().inTerm(2).follower();
      follower.receives(probe(META));
      var attempt = follower.drainSnapshotWrites(Open.class).get(0).attempt();
      follower.receives(new Opened(attempt, 0));
      follower.clearOutput();
      follower.receives(chunk(META, 0, "a,b"), chunk(META, 3, ",c"));
      assertThat(follower.drainSnapshotWrites())
          .containsExactly(
              new Append(attempt, 0, bytes("a,b")), new Append(attempt, 3, bytes(",c")));
      follower.sendsNothing();

      follower.receives(new Appended(attempt, 3));
      var ack = follower.sent(InstallSnapshotReply.class).get(0).ack();
      assertThat(ack.written()).isEqualTo(3);
      assertThat(ack.accepted()).as("the offset of the next chunk").isEqualTo(5);
    }

    @Test
    @DisplayName("a chunk that is damaged, repeated or not the next one is not written")
    void ignoresInvalidChunks() {
      var follower = given().inTerm(2).follower();
      follower.receives(probe(META));
      var attempt = follower.drainSnapshotWrites(Open.class).get(0).attempt();
      follower.receives(new Opened(attempt, 0), chunk(META, 0, "a,b"));
      follower.drainSnapshotWrites();
      follower.receives(chunk(META, 0, "a,b"), chunk(META, 5, ",d"));
      var intact = chunk(META, 3, ",c").chunk();
      follower.receives(
          new InstallSnapshot(
              P2,
              follower.term(),
              new SnapshotChunk(intact.transfer(), META, 0, 3, bytes(",x"), intact.checksum())));
      assertThat(follower.drainSnapshotWrites()).isEmpty();
    }

    @Test
    @DisplayName("a chunk of an older transfer changes nothing")
    void chunkOfAnOlderTransfer() {
      var follower = given().inTerm(2).follower();
      follower.receives(chunk(transfer(2), META, 0, ""));
      follower.drainSnapshotWrites();
      follower.receives(chunk(transfer(1), snapshot(at(term(2), index(4)), "old"), 0, ""));
      assertThat(follower.drainSnapshotWrites()).isEmpty();
    }

    @Test
    @DisplayName("a completely received snapshot is not installed if a newer transfer has begun")
    void cancelledAttempt() {
      var follower = given().inTerm(2).follower();
      var attempt = receivesAllChunks(follower);
      var newer = snapshot(at(term(2), index(9)), "newer");
      follower.receives(chunk(transfer(2), newer, 0, ""));
      follower.drainSnapshotWrites();
      follower.receives(snapshotReceived(attempt));
      follower.sendsNothing();
      assertThat(follower.status().lastApplied()).isEqualTo(index(0));
      assertThat(follower.written()).isEmpty();
    }

    @Test
    @DisplayName("a disk error is reported, and the next chunk starts a new attempt")
    void diskError() {
      var follower = given().inTerm(2).follower();
      follower.receives(probe(META));
      var first = follower.drainSnapshotWrites(Open.class).get(0).attempt();
      follower.receives(new NotReceived(first, "on purpose"));
      follower.sendsNothing();
      assertThat(follower.events()).hasAtLeastOneElementOfType(RaftEvent.SnapshotFailed.class);
      assertThat(follower.drainSnapshotWrites()).containsExactly(new Retain(List.of()));
      follower.receives(probe(META));
      assertThat(follower.drainSnapshotWrites(Open.class)).hasSize(1);
    }

    @Test
    @DisplayName("a late disk error of an earlier attempt does not affect the current one")
    void diskErrorOfAnEarlierAttempt() {
      var follower = given().inTerm(2).follower();
      follower.receives(probe(META));
      var first = follower.drainSnapshotWrites(Open.class).get(0).attempt();
      follower.receives(probe(snapshot(at(term(2), index(6)), "another")));
      follower.receives(new NotReceived(first, "on purpose"));
      assertThat(follower.events()).noneMatch(RaftEvent.SnapshotFailed.class::isInstance);
    }

    @Test
    @DisplayName(
        "a follower reports no snapshot transfer once the entries have arrived through the log")
    void entriesArriveThroughTheLog() {
      var follower = given().inTerm(2).follower();
      var all = entries(2, 2, 2, 2, 2).toArray(LogEntry[]::new);
      follower.receives(probe(META));
      assertThat(ExplanationTest.problemsOf(follower)).anyMatch(it -> it.contains("snapshot"));
      follower.receives(append(2, P2, at(term(0), index(0)), 5, all));
      assertThat(ExplanationTest.problemsOf(follower)).noneMatch(it -> it.contains("snapshot"));
    }

    @Test
    @DisplayName("each chunk restarts the election timer")
    void restartsTheTimer() {
      var follower = given().inTerm(2).follower();
      for (var i = 0; i < 4; i++) {
        follower.receives(probe(META));
        follower.receivesNothingFor(Duration.ofMillis(147));
        assertThat(follower.role()).isEqualTo(Role.FOLLOWER);
      }
    }
  }

  @Nested
  @DisplayName("Installing")
  class Installing {
    @Test
    @DisplayName(
        "until the whole snapshot has been read, the follower's state and log are unchanged")
    void unchangedUntilComplete() {
      var follower = given().inTerm(2).withEntriesOfTerms(1, 1).follower();
      follower.receives(append(2, P2, at(term(1), index(2)), 2));
      var attempt = receivesAllChunks(follower);
      assertThat(follower.drainSnapshotWrites(Finish.class)).containsExactly(new Finish(attempt));
      assertThat(follower.status().lastApplied()).isEqualTo(index(2));
      assertThat(follower.lastIndex()).isEqualTo(2);
      assertThat(follower.written()).isEmpty();
    }

    @Test
    @DisplayName("state, log, commit index and configuration change in one step")
    void installsAtomically() {
      var configuration = new VersionedConfiguration(index(4), Configuration.of(List.of(P1, P2)));
      var meta = snapshot(at(term(2), index(5)), CONTENT, configuration);
      var follower = given().inTerm(2).follower();
      follower.receives(probe(meta));
      var attempt = follower.drainSnapshotWrites(Open.class).get(0).attempt();
      follower.receives(new Opened(attempt, CONTENT.length()));
      follower.clearOutput();
      follower.receives(new Received(attempt, meta, state(CONTENT)));
      var status = follower.status();
      assertThat(status.lastApplied()).isEqualTo(index(5));
      assertThat(status.commitIndex()).isEqualTo(index(5));
      assertThat(status.firstIndex()).isEqualTo(index(6));
      assertThat(status.lastIndex()).isEqualTo(index(5));
      assertThat(status.configuration()).isEqualTo(configuration);
      assertThat(follower.written(Compacted.class))
          .extracting(Compacted::snapshot)
          .containsExactly(meta);
      assertThat(follower.written(Compacted.class))
          .extracting(Compacted::base)
          .containsExactly(at(term(2), index(5)));

      var read = follower.receivesRead("?", ReadConsistency.atLeast(index(5)));
      assertThat(read.receiveMessage().getValue()).isEqualTo(CONTENT);
    }

    @Test
    @DisplayName("the snapshot is acknowledged when the journal's record of it is durable")
    void acknowledgesWhenDurable() {
      var follower = given().inTerm(2).follower();
      var attempt = receivesAllChunks(follower);
      follower.diskStalls();
      follower.receives(snapshotReceived(attempt));
      follower.sendsNothing();
      assertThat(follower.drainSnapshotWrites(Retain.class)).isEmpty();
      follower.diskRecovers();
      follower.sends(P2, installedReply());
      assertThat(follower.drainSnapshotWrites(Retain.class))
          .containsExactly(new Retain(List.of(META.id())));
    }

    @Test
    @DisplayName(
        "no heartbeat round is answered until the journal's record of the snapshot is durable")
    void roundsWait() {
      var follower = given().inTerm(2).withEntriesOfTerms(1, 1, 1, 1, 1, 1).follower();
      var attempt = receivesAllChunks(follower);
      follower.diskStalls();
      follower.receives(
          snapshotReceived(attempt),
          inRound(1, append(2, P2, at(term(2), index(5)), 5, entry(2, "e"))));
      follower.sendsNothing();
      follower.diskRecovers();
      assertThat(follower.sent()).hasSize(2);
    }

    @Test
    @DisplayName(
        "entries after the snapshot are removed if the log has another term at the snapshot's last"
            + " index")
    void conflictingTail() {
      var follower = given().inTerm(2).withEntriesOfTerms(1, 1, 1, 1, 1, 1, 1).follower();
      installsSnapshot(follower);
      assertThat(follower.lastIndex()).isEqualTo(5);
      assertThat(follower.status().firstIndex()).isEqualTo(index(6));
      assertThat(follower.written().get(0)).isEqualTo(new LogTruncated(index(6)));
      assertThat(follower.written(Compacted.class)).hasSize(1);
    }

    @Test
    @DisplayName(
        "entries after the snapshot are kept if the log contains the snapshot's last entry")
    void matchingTail() {
      var follower = given().inTerm(2).withEntriesOfTerms(1, 1, 1, 1, 2, 2, 2).follower();
      installsSnapshot(follower);
      assertThat(follower.lastIndex()).isEqualTo(7);
      assertThat(follower.commitIndex()).isEqualTo(5);
      assertThat(follower.written()).doesNotHaveAnyElementsOfTypes(LogTruncated.class);
    }

    @Test
    @DisplayName("entries that arrive after the installation are applied to the snapshot's state")
    void appliesLaterEntries() {
      var follower = installsSnapshot(given().inTerm(2).follower());
      follower.clearOutput();
      follower.receives(append(2, P2, at(term(2), index(5)), 6, entry(2, "e")));
      assertThat(follower.status().lastApplied()).isEqualTo(index(6));
      var read = follower.receivesRead("?", ReadConsistency.atLeast(index(6)));
      assertThat(read.receiveMessage().getValue()).isEqualTo(CONTENT + ",e");
    }

    @Test
    @DisplayName("reads that waited for entries of the snapshot are answered")
    void answersReads() {
      var follower = given().inTerm(2).follower();
      follower.receives(append(2, P2, at(term(0), index(0))));
      var read = follower.receivesRead("?", ReadConsistency.follower());
      var request = follower.sent(ReadIndexRequest.class).get(0);
      follower.receives(new ReadIndexReply(P2, Term.of(2), request.number(), index(5)));
      assertThat(read.hasMessages()).isFalse();
      installsSnapshot(follower);
      assertThat(read.receiveMessage().getValue()).isEqualTo(CONTENT);
    }

    @Test
    @DisplayName("a repeated last chunk is acknowledged without installing the snapshot again")
    void installsOnlyOnce() {
      var follower = given().inTerm(2).follower();
      var attempt = receivesAllChunks(follower);
      follower.diskStalls();
      follower.receives(snapshotReceived(attempt));
      follower.drainSnapshotWrites();
      follower.receives(chunk(META, 0, CONTENT));
      follower.sendsNothing();
      assertThat(follower.drainSnapshotWrites()).isEmpty();
      follower.diskRecovers();
      follower.sends(P2, installedReply(), installedReply());
      assertThat(follower.written(Compacted.class)).hasSize(1);
    }

    @Test
    @DisplayName("a follower that has all entries of the snapshot acknowledges it without writing")
    void hasAllEntries() {
      var follower = given().inTerm(2).withEntriesOfTerms(1, 1, 1, 1, 2).follower();
      follower.receives(append(2, P2, at(term(2), index(5)), 5));
      follower.clearOutput();
      follower.receives(probe(META));
      follower.sends(P2, installedReply());
      assertThat(follower.drainSnapshotWrites()).isEmpty();
      assertThat(follower.status().firstIndex()).isEqualTo(index(1));
    }

    @Test
    @DisplayName("a snapshot is not installed if the follower has applied its entries meanwhile")
    void entriesAppliedMeanwhile() {
      var follower = given().inTerm(2).follower();
      var attempt = receivesAllChunks(follower);
      follower.receives(
          append(
              2, P2, at(term(0), index(0)), 6, entries(1, 1, 1, 1, 2, 2).toArray(LogEntry[]::new)));
      follower.clearOutput();
      follower.receives(snapshotReceived(attempt));
      assertThat(follower.status().lastApplied()).isEqualTo(index(6));
      assertThat(follower.status().firstIndex()).isEqualTo(index(1));
      assertThat(follower.written()).isEmpty();
      follower.sends(P2, installedReply());
    }
  }

  @Nested
  @DisplayName("Terms and roles")
  class Roles {
    @Test
    @DisplayName("a chunk of an older term is ignored")
    void olderTerm() {
      var follower = given().inTerm(3).follower();
      follower.receives(probe(META));
      assertThat(follower.drainSnapshotWrites()).isEmpty();
      assertThat(follower.status().leader()).isEmpty();
    }

    @Test
    @DisplayName(
        "§5.2 a candidate follows the sender of a chunk of its own term and handles the chunk")
    void candidateFollows() {
      var candidate = given().inTerm(1).candidate();
      candidate.receives(probe(META));
      assertThat(candidate.role()).isEqualTo(Role.FOLLOWER);
      assertThat(candidate.status().leader()).contains(P2);
      assertThat(candidate.drainSnapshotWrites(Open.class)).hasSize(1);
    }

    @Test
    @DisplayName("§5.2 a pre-candidate follows the sender of a chunk of its own term")
    void preCandidateFollows() {
      var peer = given().inTerm(2).preCandidate();
      peer.receives(probe(META));
      assertThat(peer.role()).isEqualTo(Role.FOLLOWER);
      assertThat(peer.drainSnapshotWrites(Open.class)).hasSize(1);
    }

    @Test
    @DisplayName(
        "§5.1 a leader follows the sender of a chunk of a newer term and handles the chunk")
    void leaderFollows() {
      var leader = given().leader();
      leader.receives(probe(META));
      assertThat(leader.role()).isEqualTo(Role.FOLLOWER);
      assertThat(leader.term().value()).isEqualTo(2);
      assertThat(leader.drainSnapshotWrites(Open.class)).hasSize(1);
    }

    @Test
    @DisplayName("a snapshot is not installed if the follower has become a pre-candidate meanwhile")
    void roleChangedMeanwhile() {
      var follower = given().inTerm(2).follower();
      var attempt = receivesAllChunks(follower);
      follower.electionTimerExpires();
      follower.clearOutput();
      follower.receives(snapshotReceived(attempt));
      assertThat(follower.status().lastApplied()).isEqualTo(index(0));
      assertThat(follower.written()).isEmpty();
    }
  }
}
