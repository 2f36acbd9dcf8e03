package io.pekkoraft.internal.raft.role;

import static io.pekkoraft.internal.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.raft.role.SampleGroup.accepted;
import static io.pekkoraft.internal.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.raft.role.SampleGroup.entry;
import static io.pekkoraft.internal.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.raft.role.SampleGroup.term;
import static io.pekkoraft.internal.raft.role.SnapshotDsl.probe;
import static io.pekkoraft.internal.raft.role.SnapshotDsl.snapshot;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Diagnostic;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.internal.raft.protocol.SnapshotProgress.NotTaken;
import io.pekkoraft.internal.raft.protocol.SnapshotProgress.Taken;
import io.pekkoraft.protocol.ClientMessage.Explain;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** The diagnostics that a peer reports. */
class ExplanationTest {
  private static List<Diagnostic> diagnosticsOf(PeerUnderTest peer) {
    var inbox = TestInbox.<Explanation>create();
    peer.receives(new Explain(inbox.getRef()));
    return inbox.receiveMessage().diagnostics();
  }

  @Test
  @DisplayName("a peer reports for how long it has known no leader")
  void reportsAMissingLeader() {
    var follower = given().inTerm(1).follower();
    follower.receives(append(1, P2, at(term(0), index(0))));
    assertThat(diagnosticsOf(follower)).isEmpty();
    follower.receivesEndOf(P2);
    follower.advanceTime(Duration.ofMillis(10));
    assertThat(diagnosticsOf(follower))
        .containsExactly(new Diagnostic.NoLeader(Duration.ofMillis(10)));
  }

  @Test
  @DisplayName("a candidate reports the peers whose votes are missing")
  void reportsMissingVotes() {
    assertThat(diagnosticsOf(given().candidate()))
        .contains(new Diagnostic.ElectionUndecided(PeerId.setOf("p2", "p3")));
  }

  @Test
  @DisplayName("a leader reports for how long a follower has been silent")
  void reportsASilentFollower() {
    var leader = given().replicatingLeader();
    assertThat(diagnosticsOf(leader)).isEmpty();
    leader.heartbeatsFor(Duration.ofMillis(350), accepted(P2, 1));
    assertThat(diagnosticsOf(leader))
        .containsExactly(new Diagnostic.FollowerSilent(P3, Duration.ofMillis(350)));
  }

  @Test
  @DisplayName("a leader reports its successor during a leadership transfer")
  void reportsATransfer() {
    var leader = given().replicatingLeader();
    leader.receivesTransferTo(P2);
    assertThat(diagnosticsOf(leader)).contains(new Diagnostic.TransferringLeadership(P2));
  }

  @Test
  @DisplayName("while its disk is stalled, a peer reports for how long it has been waiting")
  void reportsAStalledDisk() {
    var follower = given().inTerm(1).follower();
    follower.diskStalls();
    follower.receives(append(1, P2, at(term(0), index(0)), entry(1, "x")));
    follower.advanceTime(Duration.ofMillis(999));
    assertThat(diagnosticsOf(follower)).isEmpty();
    follower.advanceTime(Duration.ofMillis(1));
    assertThat(diagnosticsOf(follower))
        .containsExactly(new Diagnostic.DiskStalled(Duration.ofSeconds(1)));
    follower.diskRecovers();
    assertThat(diagnosticsOf(follower)).isEmpty();
  }

  @Test
  @DisplayName("a follower reports the snapshot that it is receiving")
  void reportsAnIncomingSnapshot() {
    var follower = given().inTerm(2).follower();
    follower.receives(probe(snapshot(at(term(2), index(5)), "a")));
    assertThat(diagnosticsOf(follower))
        .containsExactly(new Diagnostic.ReceivingSnapshot(at(term(2), index(5))));
  }

  @Test
  @DisplayName("a peer reports why it could not take a snapshot, until the next one succeeds")
  void reportsAFailedSnapshot() {
    var follower =
        given().inTerm(1).withSettings("snapshots { min-entries = 1, max-entries = 1 }").follower();
    follower.receives(append(1, P2, at(term(0), index(0)), 1, entry(1, "a")));
    follower.receives(new NotTaken(at(term(1), index(1)), "No space left on device"));
    assertThat(diagnosticsOf(follower))
        .containsExactly(new Diagnostic.SnapshotFailed("No space left on device"));
    follower.receives(append(1, P2, at(term(1), index(1)), 2, entry(1, "b")));
    follower.receives(new Taken(snapshot(at(term(1), index(2)), "a,b")));
    assertThat(diagnosticsOf(follower)).isEmpty();
  }
}
