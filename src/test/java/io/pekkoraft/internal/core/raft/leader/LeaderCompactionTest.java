package io.pekkoraft.internal.core.raft.leader;

import static io.pekkoraft.internal.core.raft.leader.LeaderWithSnapshot.SETTINGS;
import static io.pekkoraft.internal.core.raft.leader.LeaderWithSnapshot.SNAPSHOT;
import static io.pekkoraft.internal.core.raft.leader.LeaderWithSnapshot.SNAPSHOT_LENGTH;
import static io.pekkoraft.internal.core.raft.leader.LeaderWithSnapshot.accepted;
import static io.pekkoraft.internal.core.raft.leader.LeaderWithSnapshot.commitsThreeCommands;
import static io.pekkoraft.internal.core.raft.leader.LeaderWithSnapshot.leader;
import static io.pekkoraft.internal.core.raft.leader.LeaderWithSnapshot.leaderWithEmptyFollower;
import static io.pekkoraft.internal.core.raft.leader.LeaderWithSnapshot.reply;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.incarnationOf;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.snapshot;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.admin.RaftStatus.FollowerStatus.State;
import io.pekkoraft.internal.core.raft.persistence.SnapshotReader.KeepOpen;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter.Retain;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter.Take;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.SnapshotRequest;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotTaken;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Taken;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotAck.Decision;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/**
 * Tests when a leader discards log entries and snapshot files (§7). The tests start from {@link
 * LeaderWithSnapshot}.
 */
class LeaderCompactionTest {
  @Nested
  @DisplayName("Sending a snapshot")
  class SendingSnapshot {
    @Test
    @DisplayName(
        "the entries after a snapshot that is sent stay in the journal until the follower has them")
    void pinsEntries() {
      var leader = leaderWithEmptyFollower();
      commitsThreeCommands(leader);
      leader.receives(new Taken(snapshot(at(term(2), index(9)), "more")));
      assertThat(leader.status().firstIndex()).isEqualTo(index(10));
      assertThat(leader.retention().pinnedAfter()).contains(index(5));

      leader.journalRetainsEntries();
      leader.receives(reply(SNAPSHOT_LENGTH, Decision.INSTALLED), accepted(P2, 7));
      leader.heartbeats();
      assertThat(leader.retention().pinnedAfter()).contains(index(7));

      leader.receives(accepted(P2, 9));
      leader.heartbeats();
      assertThat(leader.retention().pinnedAfter()).isEmpty();
    }

    @Test
    @DisplayName(
        "a transfer survives a pause of the follower, and is given up after 5 minutes of silence")
    void silentFollower() {
      var leader = leaderWithEmptyFollower();
      leader.heartbeatsFor(Duration.ofSeconds(299), accepted(P3, 6));
      assertThat(leader.retention().pinnedAfter()).contains(index(5));

      leader.heartbeatsFor(Duration.ofSeconds(2), accepted(P3, 6));
      assertThat(leader.retention().pinnedAfter()).isEmpty();
      assertThat(leader.status().followers().get(P2).state()).isEqualTo(State.PROBE);
    }

    @Test
    @DisplayName(
        "entries are also pinned for a follower that has the log, but has lost its snapshot")
    void pinsForRepair() {
      var leader = leader(SETTINGS);
      leader.receives(
          accepted(P2, 6), new SnapshotRequest(P2, term(2), index(5), incarnationOf(P2)));
      leader.heartbeats();
      assertThat(leader.retention().pinnedAfter()).contains(index(6));
    }

    @Test
    @DisplayName("a leader that steps down no longer pins entries")
    void unpinsWhenSteppingDown() {
      var leader = leaderWithEmptyFollower();
      leader.receives(append(3, P3, at(term(1), index(5))));
      assertThat(leader.retention().pinnedAfter()).isEmpty();
    }

    @Test
    @DisplayName(
        "a snapshot file that is being sent is kept, even if the leader has taken a newer snapshot")
    void keepsTheFile() {
      var leader = leaderWithEmptyFollower();
      commitsThreeCommands(leader);
      leader.drainSnapshotWrites();
      leader.drainSnapshotReads();
      var newer = snapshot(at(term(2), index(9)), "more");
      leader.receives(new Taken(newer));
      assertThat(leader.drainSnapshotReads(KeepOpen.class))
          .containsExactly(new KeepOpen(List.of(SNAPSHOT.id())));
      assertThat(leader.drainSnapshotWrites(Retain.class))
          .containsExactly(new Retain(List.of(SNAPSHOT.id(), newer.id())));
      leader.receives(reply(SNAPSHOT_LENGTH, Decision.INSTALLED));
      assertThat(leader.drainSnapshotWrites(Retain.class))
          .containsExactly(new Retain(List.of(newer.id())));
    }

    @Test
    @DisplayName("a leader that steps down closes and releases the files that it was sending")
    void closesFiles() {
      var leader = leaderWithEmptyFollower();
      leader.drainSnapshotWrites();
      leader.drainSnapshotReads();
      leader.receives(append(3, P3, at(term(1), index(5))));
      assertThat(leader.drainSnapshotReads(KeepOpen.class))
          .containsExactly(new KeepOpen(List.of()));
      assertThat(leader.drainSnapshotWrites(Retain.class))
          .containsExactly(new Retain(List.of(SNAPSHOT.id())));
    }
  }

  @Nested
  @DisplayName("A full log")
  class FullLog {
    private PeerUnderTest leaderWithFullLog() {
      var leader =
          leader(
              "snapshots { min-entries = 1000, max-entries = 1000, keep-size = 1000 KiB,"
                  + " max-size = 60, max-log-size = 60, retry-after = 5 s }");
      leader.receivesProposal("x".repeat(60));
      leader.receives(accepted(P3, 7));
      return leader;
    }

    @Test
    @DisplayName("a full log is compacted as soon as possible, however few entries it has")
    void fewLargeEntries() {
      var leader = leaderWithFullLog();
      assertThat(leader.drainSnapshotWrites(Take.class)).hasSize(1);
      leader.receives(new Taken(snapshot(at(term(2), index(7)), "all")));
      assertThat(leader.status().firstIndex()).isEqualTo(index(8));
      assertThat(leader.receivesProposal("z").hasMessages()).isFalse();
    }

    @Test
    @DisplayName("commands are refused while the log is full")
    void refusesCommands() {
      var leader =
          leader(
              "snapshots { min-entries = 2, max-entries = 99, max-size = 60, max-log-size = 60,"
                  + " keep-size = 0 }");
      var first = leader.receivesProposal("x".repeat(60));
      assertThat(first.hasMessages()).isFalse();

      var refused = leader.receivesProposal("y");
      assertThat(refused.receiveMessage().getError())
          .isInstanceOf(Overloaded.class)
          .hasMessageContaining("max-log-size");

      leader.receives(accepted(P3, 7));
      assertThat(first.receiveMessage().isSuccess()).isTrue();
      assertThat(leader.drainSnapshotWrites(Take.class)).hasSize(1);

      leader.receives(new Taken(snapshot(at(term(2), index(7)), "all")));
      var last = leader.receivesProposal("z");
      leader.receives(accepted(P3, 8));
      assertThat(last.receiveMessage().isSuccess()).isTrue();
    }

    @Test
    @DisplayName("a snapshot that could not be written is tried again after retry-after")
    void retriesAFailedSnapshot() {
      var leader = leaderWithFullLog();
      leader.drainSnapshotWrites();
      leader.receives(new NotTaken(at(term(2), index(7)), "on purpose"));
      leader.receivesProposal("refused");
      assertThat(leader.drainSnapshotWrites()).isEmpty();
      leader.advanceTime(Duration.ofSeconds(5));
      assertThat(leader.receivesProposal("refused").receiveMessage().isError()).isTrue();
      assertThat(leader.drainSnapshotWrites(Take.class)).hasSize(1);
    }

    @Test
    @DisplayName(
        "a log that fills up before the snapshot is written is compacted, although a follower needs"
            + " its entries")
    void fullBeforeTheSnapshot() {
      var leader =
          leaderWithEmptyFollower(SETTINGS + ", snapshots { max-size = 10, max-log-size = 10 }");
      commitsThreeCommands(leader);
      var last = leader.lastIndex();
      assertThat(leader.receivesProposal("one too many").receiveMessage().isError()).isTrue();
      leader.receives(accepted(P3, last));
      leader.receives(new Taken(snapshot(at(term(2), index(last)), "more")));
      assertThat(leader.status().firstIndex()).isEqualTo(index(last + 1));
    }
  }
}
