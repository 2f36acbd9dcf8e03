package io.pekkoraft.internal.role;

import static io.pekkoraft.internal.role.GivenPeer.given;
import static io.pekkoraft.internal.role.SampleGroup.P2;
import static io.pekkoraft.internal.role.SampleGroup.accepted;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ConsistencyCheckTest {
  private final PeerUnderTest leader =
      given().withSettings("monitoring.state-check.interval = 20ms").replicatingLeader();

  @Test
  @DisplayName("a leader without a quorum appends at most one no-op to compare states")
  void appendsOneNoOpWithoutAQuorum() {
    leader.receivesProposal("x");
    leader.receives(accepted(P2, 2));
    leader.heartbeatsFor(Duration.ofMillis(250));
    // The no-op of the election, the command, and one no-op for the comparison.
    assertThat(leader.lastIndex()).isEqualTo(3);
  }

  @Test
  @DisplayName("a leader appends no no-op to compare states while its state is unchanged")
  void skipsUnchangedStates() {
    leader.heartbeatsFor(Duration.ofMillis(250), accepted(P2, 1));
    assertThat(leader.lastIndex()).isEqualTo(1);
  }
}
