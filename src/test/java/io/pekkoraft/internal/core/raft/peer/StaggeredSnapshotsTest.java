package io.pekkoraft.internal.core.raft.peer;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.entry;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter.Take;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class StaggeredSnapshotsTest {
  private static final int MAX_ENTRIES = 2000;

  /** The index at which the peer p1 begins its first snapshot in a group of these voters. */
  private static long firstSnapshot(String... voters) {
    var peer =
        given()
            .inTerm(1)
            .in(Configuration.of(PeerId.setOf(voters)))
            .withSettings("snapshots.max-entries = " + MAX_ENTRIES)
            .follower();
    for (var next = 1; next <= MAX_ENTRIES; next++) {
      peer.receives(
          append(1, P2, at(term(next == 1 ? 0 : 1), index(next - 1)), next, entry(1, "a")));
      if (!peer.drainSnapshotWrites(Take.class).isEmpty()) {
        return next;
      }
      peer.clearOutput();
    }
    throw new AssertionError("The peer has taken no snapshot.");
  }

  @Test
  @DisplayName("the index of a peer's snapshot depends on its rank among the voters")
  void dependsOnRank() {
    assertThat(firstSnapshot("p0", "p1", "p2")).isLessThan(firstSnapshot("p1", "p2", "p3"));
  }
}
