package io.pekkoraft.internal.core.raft.peer;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.GROUP;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.entries;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.entry;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.snapshot;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.state;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.Compacted;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter.Retain;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter.Take;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotTaken;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Taken;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.membership.ConfigurationFormat;
import io.pekkoraft.internal.core.raft.rules.session.SessionTable;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.protocol.ClientMessage.TakeSnapshot;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/**
 * Tests when and how a peer takes snapshots of its own state, and when it deletes old snapshots
 * (§7). The peer is a follower of p2 in term 1.
 */
class PeerSnapshotsTest {
  private static final String FREQUENT_SNAPSHOTS =
      "snapshots { min-entries = 3, max-entries = 3, keep-size = 0 }";

  private static PeerUnderTest follower(String settings) {
    return given().inTerm(1).withSettings(settings).follower();
  }

  /** Sends the peer the entries that it lacks through index {@code last}, and commits them. */
  private static void commitsThrough(PeerUnderTest peer, long last) {
    var first = peer.lastIndex() + 1;
    var entries =
        LongStream.rangeClosed(first, last)
            .mapToObj(i -> entry(1, "c" + i))
            .toArray(LogEntry[]::new);
    peer.receives(append(1, P2, at(term(first == 1 ? 0 : 1), index(first - 1)), last, entries));
  }

  private static TestInbox<StatusReply<LogPosition>> receivesTakeSnapshot(PeerUnderTest peer) {
    var inbox = TestInbox.<StatusReply<LogPosition>>create();
    peer.receives(new TakeSnapshot(inbox.getRef()));
    return inbox;
  }

  @Nested
  @DisplayName("Taking a snapshot")
  class Taking {
    @Test
    @DisplayName(
        "a snapshot is taken when it is due, with the state, the sessions and the configuration at"
            + " the same index")
    void whenDue() {
      var peer = follower(FREQUENT_SNAPSHOTS);
      commitsThrough(peer, 2);
      assertThat(peer.drainSnapshotWrites()).isEmpty();
      commitsThrough(peer, 3);
      var taken = peer.drainSnapshotWrites(Take.class);
      assertThat(taken).hasSize(1);
      assertThat(taken.get(0).state().position()).isEqualTo(at(term(1), index(3)));
      assertThat(taken.get(0).state().machineState()).isEqualTo("c1,c2,c3");
      assertThat(taken.get(0).state().sessions()).isEqualTo(new SessionTable().encode());
      assertThat(ConfigurationFormat.decode(GROUP, taken.get(0).configuration()))
          .isEqualTo(peer.status().configuration());
    }

    @Test
    @DisplayName("entries that are not committed do not make a snapshot due")
    void uncommittedEntriesMakeNoSnapshotDue() {
      var peer = follower(FREQUENT_SNAPSHOTS);
      peer.receives(
          append(1, P2, at(term(0), index(0)), 2, entries(1, 1, 1, 1).toArray(LogEntry[]::new)));
      assertThat(peer.drainSnapshotWrites()).isEmpty();
    }

    @Test
    @DisplayName(
        "a snapshot has the position of the last applied entry, although the log is longer")
    void endsAtTheLastAppliedEntry() {
      var peer = follower(FREQUENT_SNAPSHOTS);
      peer.receives(
          append(1, P2, at(term(0), index(0)), 3, entries(1, 1, 1, 1).toArray(LogEntry[]::new)));
      assertThat(peer.drainSnapshotWrites(Take.class))
          .extracting(take -> take.state().position())
          .containsExactly(at(term(1), index(3)));
    }

    @Test
    @DisplayName("the next snapshot is not taken before the previous one is written")
    void oneAtATime() {
      var peer = follower(FREQUENT_SNAPSHOTS);
      commitsThrough(peer, 3);
      commitsThrough(peer, 9);
      assertThat(peer.drainSnapshotWrites(Take.class)).hasSize(1);
      peer.receives(new Taken(snapshot(at(term(1), index(3)), "c1,c2,c3")));
      commitsThrough(peer, 10);
      assertThat(peer.drainSnapshotWrites(Take.class))
          .extracting(take -> take.state().position())
          .containsExactly(at(term(1), index(10)));
    }

    @Test
    @DisplayName("log and journal are unchanged while a snapshot is being written")
    void noCompactionWhileWriting() {
      var peer = follower(FREQUENT_SNAPSHOTS);
      commitsThrough(peer, 3);
      assertThat(peer.written(Compacted.class)).isEmpty();
      assertThat(peer.status().firstIndex()).isEqualTo(index(1));
    }

    @Test
    @DisplayName(
        "when a snapshot is durable, the log is compacted and the journal records the snapshot")
    void compactsWhenDurable() {
      var peer = given().inTerm(1).havingVotedFor(P2).withSettings(FREQUENT_SNAPSHOTS).follower();
      commitsThrough(peer, 3);
      commitsThrough(peer, 4);
      var meta = snapshot(at(term(1), index(3)), "c1,c2,c3");
      peer.receives(new Taken(meta));
      assertThat(peer.status().firstIndex()).isEqualTo(index(4));
      assertThat(peer.lastIndex()).isEqualTo(4);

      var compacted = peer.written(Compacted.class);
      assertThat(compacted).hasSize(1);
      assertThat(compacted.get(0).snapshot()).isEqualTo(meta);
      assertThat(compacted.get(0).base()).isEqualTo(at(term(1), index(3)));
      assertThat(compacted.get(0).term()).isEqualTo(peer.term());
      assertThat(compacted.get(0).votedFor()).contains(P2);
    }

    @Test
    @DisplayName("a snapshot is due before max-entries if the entries exceed max-size")
    void dueBySize() {
      var peer =
          follower("snapshots { min-entries = 2, max-entries = 999, max-size = 1, keep-size = 0 }");
      commitsThrough(peer, 1);
      assertThat(peer.drainSnapshotWrites()).isEmpty();
      commitsThrough(peer, 2);
      assertThat(peer.drainSnapshotWrites(Take.class)).hasSize(1);
    }

    @Test
    @DisplayName("a failed snapshot is reported, and tried again after another min-entries entries")
    void retriesAfterAFailure() {
      var peer = follower(FREQUENT_SNAPSHOTS);
      commitsThrough(peer, 3);
      peer.receives(new NotTaken(at(term(1), index(3)), "on purpose"));
      assertThat(peer.events()).hasAtLeastOneElementOfType(RaftEvent.SnapshotFailed.class);
      assertThat(peer.status().firstIndex()).isEqualTo(index(1));
      assertThat(peer.written(Compacted.class)).isEmpty();
      commitsThrough(peer, 5);
      assertThat(peer.drainSnapshotWrites(Take.class)).hasSize(1);
      commitsThrough(peer, 6);
      assertThat(peer.drainSnapshotWrites(Take.class))
          .extracting(take -> take.state().position())
          .containsExactly(at(term(1), index(6)));
    }

    @Test
    @DisplayName(
        "a failed snapshot that was due because of max-size is tried again after min-entries"
            + " entries or after retry-after")
    void retriesWhenDueBySize() {
      var peer =
          follower(
              "snapshots { min-entries = 2, max-entries = 999, max-size = 100, retry-after = 5 s"
                  + " }");
      commitsThrough(peer, 9);
      peer.drainSnapshotWrites();

      // Twice: the snapshot fails, and the second entry after it (min-entries) causes a retry.
      for (var index = 10; index < 13; index += 2) {
        peer.receives(new NotTaken(at(term(1), index(index - 1)), "on purpose"));
        commitsThrough(peer, index);
        assertThat(peer.drainSnapshotWrites(Take.class)).isEmpty();
        commitsThrough(peer, index + 1);
        assertThat(peer.drainSnapshotWrites(Take.class)).hasSize(1);
      }

      // After retry-after, one entry is enough.
      peer.receives(new NotTaken(at(term(1), index(13)), "on purpose"));
      peer.advanceTime(Duration.ofSeconds(5));
      commitsThrough(peer, 14);
      assertThat(peer.drainSnapshotWrites(Take.class)).hasSize(1);
    }

    @Test
    @DisplayName("a state that the snapshot format can't freeze is reported like a failed snapshot")
    void stateCannotBeFrozen() {
      var peer = follower(FREQUENT_SNAPSHOTS);
      peer.receives(
          append(
              1,
              P2,
              at(term(0), index(0)),
              3,
              entry(1, "a"),
              entry(1, "b"),
              entry(1, "unfreezable")));
      assertThat(peer.drainSnapshotWrites()).isEmpty();
      assertThat(peer.events()).hasAtLeastOneElementOfType(RaftEvent.SnapshotFailed.class);
      assertThat(receivesTakeSnapshot(peer).receiveMessage().getError())
          .isInstanceOfSatisfying(
              ChangeRefused.class,
              refusal -> assertThat(refusal.reason()).isEqualTo(ChangeRefused.Reason.FAILED));
      assertThat(peer.status().lastApplied()).isEqualTo(index(3));
    }
  }

  @Nested
  @DisplayName("Deleting old snapshots")
  class Deleting {
    @Test
    @DisplayName("the previous snapshot is deleted only when the journal has recorded the new one")
    void waitsForTheJournal() {
      var peer = follower(FREQUENT_SNAPSHOTS);
      commitsThrough(peer, 3);
      peer.drainSnapshotWrites();
      peer.diskStalls();
      var meta = snapshot(at(term(1), index(3)), "c1,c2,c3");
      peer.receives(new Taken(meta));
      assertThat(peer.drainSnapshotWrites(Retain.class)).isEmpty();
      peer.diskRecovers();
      assertThat(peer.drainSnapshotWrites(Retain.class))
          .containsExactly(new Retain(List.of(meta.id())));
    }

    @Test
    @DisplayName(
        "the confirmation of an earlier journal write does not make the new snapshot count as"
            + " durable")
    void ignoresAnEarlierWrite() {
      var peer = follower(FREQUENT_SNAPSHOTS);
      commitsThrough(peer, 3);
      peer.drainSnapshotWrites();
      peer.diskStalls();
      commitsThrough(peer, 4);
      peer.receives(new Taken(snapshot(at(term(1), index(3)), "c1,c2,c3")));
      peer.diskFinishesOneWrite();
      assertThat(peer.drainSnapshotWrites(Retain.class)).isEmpty();
      peer.diskFinishesOneWrite();
      assertThat(peer.drainSnapshotWrites(Retain.class)).hasSize(1);
    }
  }

  @Nested
  @DisplayName("On request")
  class OnRequest {
    @Test
    @DisplayName(
        "a snapshot is taken although none is due, and the reply is sent when it is durable")
    void repliesWhenDurable() {
      var peer = follower("");
      commitsThrough(peer, 2);
      var reply = receivesTakeSnapshot(peer);
      assertThat(peer.drainSnapshotWrites(Take.class)).hasSize(1);
      assertThat(reply.hasMessages()).isFalse();
      peer.receives(new Taken(snapshot(at(term(1), index(2)), "c1,c2")));
      assertThat(reply.receiveMessage().getValue()).isEqualTo(at(term(1), index(2)));
    }

    @Test
    @DisplayName("the reply is sent at once if no entry was applied since the last snapshot")
    void upToDate() {
      var peer = follower(FREQUENT_SNAPSHOTS);
      commitsThrough(peer, 3);
      peer.receives(new Taken(snapshot(at(term(1), index(3)), "c1,c2,c3")));
      peer.drainSnapshotWrites();
      assertThat(receivesTakeSnapshot(peer).receiveMessage().getValue())
          .isEqualTo(at(term(1), index(3)));
      assertThat(peer.drainSnapshotWrites()).isEmpty();
    }

    @Test
    @DisplayName("the request is refused while a snapshot is being taken")
    void refusedWhileTaking() {
      var peer = follower(FREQUENT_SNAPSHOTS);
      commitsThrough(peer, 3);
      assertThat(receivesTakeSnapshot(peer).receiveMessage().getError())
          .isInstanceOfSatisfying(
              ChangeRefused.class,
              refusal -> assertThat(refusal.reason()).isEqualTo(ChangeRefused.Reason.IN_PROGRESS));
    }

    @Test
    @DisplayName("the reply contains the reason if the snapshot fails")
    void repliesWithTheFailure() {
      var peer = follower("");
      commitsThrough(peer, 2);
      var reply = receivesTakeSnapshot(peer);
      peer.receives(new NotTaken(at(term(1), index(2)), "on purpose"));
      assertThat(reply.receiveMessage().getError())
          .isInstanceOfSatisfying(
              ChangeRefused.class,
              refusal -> assertThat(refusal.reason()).isEqualTo(ChangeRefused.Reason.FAILED))
          .hasMessageContaining("on purpose");
    }
  }

  @Nested
  @DisplayName("Recovery from a snapshot")
  class Recovery {
    private final SnapshotMeta meta = snapshot(at(term(1), index(3)), "c1,c2,c3");

    @Test
    @DisplayName(
        "a peer recovers the snapshot's state, and applies later entries when they are committed")
    void continuesAfterTheSnapshot() {
      var peer =
          given()
              .inTerm(1)
              .withSnapshot(meta, state("c1,c2,c3"), at(term(1), index(3)))
              .withEntries(entry(1, "c4"))
              .follower();
      assertThat(peer.commitIndex()).isEqualTo(3);
      assertThat(peer.status().lastApplied()).isEqualTo(index(3));
      assertThat(peer.lastIndex()).isEqualTo(4);
      peer.receives(append(1, P2, at(term(1), index(4)), 4));
      assertThat(peer.status().lastApplied()).isEqualTo(index(4));
    }

    @Test
    @DisplayName("entries that the snapshot includes are not applied again")
    void doesNotReapplyEntries() {
      var peer =
          given()
              .inTerm(1)
              .withSettings(FREQUENT_SNAPSHOTS)
              .withSnapshot(meta, state("c1,c2,c3"), at(term(1), index(1)))
              .withEntries(entry(1, "c2"), entry(1, "c3"), entry(1, "c4"))
              .follower();
      assertThat(peer.status().firstIndex()).isEqualTo(index(2));
      commitsThrough(peer, 6);
      assertThat(peer.drainSnapshotWrites(Take.class))
          .extracting(take -> take.state().machineState())
          .containsExactly("c1,c2,c3,c4,c5,c6");
    }
  }
}
