package io.pekkoraft.internal.core.raft.feature.digest;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests when a leader appends a no-op entry for a consistency check, which compares the states of
 * the peers.
 */
class ConsistencyCheckTest {
  private final PeerUnderTest leader =
      given().withSettings("monitoring.state-check.interval = 20ms").replicatingLeader();

  @Test
  @DisplayName("a leader without a quorum appends at most one no-op for a consistency check")
  void appendsOneNoOpWithoutAQuorum() {
    leader.receivesProposal("x");
    leader.receives(accepted(P2, 2));
    leader.heartbeatsFor(Duration.ofMillis(250));
    // The no-op of the election, the command, and one no-op for the consistency check.
    assertThat(leader.lastIndex()).isEqualTo(3);
  }

  @Test
  @DisplayName("a leader appends no no-op for a consistency check while its state is unchanged")
  void skipsUnchangedStates() {
    leader.heartbeatsFor(Duration.ofMillis(250), accepted(P2, 1));
    assertThat(leader.lastIndex()).isEqualTo(1);
  }
}
