package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests loss-of-quorum recovery ({@link RecoveryScenarios}) and the commands that repair stored
 * data ({@link RepairCommandScenarios}) on simulated nodes.
 */
@Tag("simulated")
@FullTier
class RecoverySimulationTest {
  @Test
  @DisplayName("a recovery from a lagging replica loses only the writes that its plan announces")
  void laggingSurvivor() {
    RecoveryScenarios.laggingSurvivor(1);
  }

  @Test
  @DisplayName("a recovery rejects an outdated plan, and nodes that still answer")
  void outdatedPlan() {
    RecoveryScenarios.outdatedPlan(1);
  }

  @Test
  @DisplayName("the empty replica of an unfinished move does not block the recovery of its group")
  void moveWithoutQuorum() {
    RecoveryScenarios.moveWithoutQuorum(1);
  }

  @Test
  @DisplayName("the target of an unfinished move does not block the recovery after its restart")
  void restartedMoveTarget() {
    RecoveryScenarios.restartedMoveTarget(1);
  }

  @Test
  @DisplayName("the time in a plan ignores the uncommitted writes of a deposed leader")
  void deposedSurvivor() {
    RecoveryScenarios.deposedSurvivor(1);
  }

  @Test
  @DisplayName("a group continues from the remaining replica with the newest data")
  void unequalSurvivors() {
    RecoveryScenarios.unequalSurvivors(1);
  }

  @Test
  @DisplayName("a second recovery continues from an outdated replica if the founder is lost")
  void founderIsLost() {
    RecoveryScenarios.founderIsLost(1);
  }

  @Test
  @DisplayName("empty seed nodes create no second store beside a node that still has its data")
  void allSeedsAreEmptied() {
    RecoveryScenarios.allSeedsAreEmptied(1);
  }

  @Test
  @DisplayName("nodes that a recovery has given up are refused when they return")
  void lostNodesReturn() {
    RecoveryScenarios.lostNodesReturn(1);
  }

  @Test
  @DisplayName("the guide restores service after random recoveries, and the seed replays the run")
  void randomRecoveries() {
    assertThat(RecoveryScenarios.chaos(3).hash()).isEqualTo(RecoveryScenarios.chaos(3).hash());
  }

  @Test
  @DisplayName("a deletion skips an entity that was written after its preview")
  void writtenMeanwhile() {
    RepairCommandScenarios.writtenMeanwhile(1);
  }

  @Test
  @DisplayName("no snapshot includes a replaced event, and an erasure removes its old payload")
  void lateSnapshot() {
    RepairCommandScenarios.lateSnapshot(1);
  }

  @Test
  @DisplayName("a snapshot that an entity needs is not dropped, and an undeletion brings it back")
  void neededSnapshot() {
    RepairCommandScenarios.neededSnapshot(1);
  }

  @Test
  @DisplayName("random repairs change exactly what they say, and the seed replays the run")
  void randomRepairs() {
    assertThat(RepairCommandScenarios.chaos(1).hash())
        .isEqualTo(RepairCommandScenarios.chaos(1).hash());
  }
}
