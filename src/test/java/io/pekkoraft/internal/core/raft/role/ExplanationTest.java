package io.pekkoraft.internal.core.raft.role;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.entry;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.probe;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.snapshot;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.admin.Explanation;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.CheckDisk;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotTaken;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Taken;
import io.pekkoraft.protocol.ClientMessage.Explain;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests the problems that a peer reports in response to an {@code Explain} request, such as a
 * missing leader or a stalled disk.
 */
public class ExplanationTest {
  public static List<String> problemsOf(PeerUnderTest peer) {
    var inbox = TestInbox.<Explanation>create();
    peer.receives(new Explain(inbox.getRef()));
    return inbox.receiveMessage().problems().stream()
        .map(it -> it.peer().orElseThrow() + " " + it.text())
        .toList();
  }

  @Test
  @DisplayName("a peer reports for how long it has known no leader")
  void reportsAMissingLeader() {
    var follower = given().inTerm(1).follower();
    follower.receives(append(1, P2, at(term(0), index(0))));
    assertThat(problemsOf(follower)).isEmpty();
    follower.receivesEndOf(P2);
    follower.advanceTime(Duration.ofMillis(10));
    assertThat(problemsOf(follower)).containsExactly("p1 has known no leader for 10 ms");
  }

  @Test
  @DisplayName("a candidate reports the peers whose votes are missing")
  void reportsMissingVotes() {
    assertThat(problemsOf(given().candidate()))
        .contains("p1 has not won its election yet: no vote from [p2, p3]");
  }

  @Test
  @DisplayName("a leader reports for how long a follower has been silent")
  void reportsASilentFollower() {
    var leader = given().replicatingLeader();
    assertThat(problemsOf(leader)).isEmpty();
    leader.heartbeatsFor(Duration.ofMillis(350), accepted(P2, 1));
    assertThat(problemsOf(leader)).containsExactly("p3 has not replied for 350 ms");
  }

  @Test
  @DisplayName("a leader reports its successor during a leadership transfer")
  void reportsATransfer() {
    var leader = given().replicatingLeader();
    leader.receivesTransferTo(P2);
    assertThat(problemsOf(leader)).contains("p1 is transferring leadership to p2");
  }

  @Test
  @DisplayName("while its disk is stalled, a peer reports for how long it has been waiting")
  void reportsAStalledDisk() {
    var follower = given().inTerm(1).follower();
    follower.diskStalls();
    follower.receives(append(1, P2, at(term(0), index(0)), entry(1, "x")));
    for (var check = 0; check < 10; check++) {
      assertThat(problemsOf(follower)).noneMatch(text -> text.contains("disk"));
      follower.advanceTime(Duration.ofMillis(100));
      follower.receives(new CheckDisk());
    }
    assertThat(problemsOf(follower)).contains("p1 has been waiting for its disk for 1000 ms");
    follower.diskRecovers();
    assertThat(problemsOf(follower)).noneMatch(text -> text.contains("disk"));
  }

  @Test
  @DisplayName("a follower reports the snapshot that it is receiving")
  void reportsAnIncomingSnapshot() {
    var follower = given().inTerm(2).follower();
    follower.receives(probe(snapshot(at(term(2), index(5)), "a")));
    assertThat(problemsOf(follower))
        .contains("p1 is waiting for its leader's snapshot at " + at(term(2), index(5)));
  }

  @Test
  @DisplayName("a peer reports why it could not take a snapshot, until the next one succeeds")
  void reportsAFailedSnapshot() {
    var follower =
        given().inTerm(1).withSettings("snapshots { min-entries = 1, max-entries = 1 }").follower();
    follower.receives(append(1, P2, at(term(0), index(0)), 1, entry(1, "a")));
    follower.receives(new NotTaken(at(term(1), index(1)), "No space left on device"));
    assertThat(problemsOf(follower))
        .containsExactly("p1 could not take a snapshot, so its log grows: No space left on device");
    follower.receives(append(1, P2, at(term(1), index(1)), 2, entry(1, "b")));
    follower.receives(new Taken(snapshot(at(term(1), index(2)), "a,b")));
    assertThat(problemsOf(follower)).isEmpty();
  }
}
