package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that failovers and restores obey the rules of the {@link DisasterOracle}. The tests run
 * {@link DisasterScenarios} and {@link DisasterChaos} on simulated hosts.
 */
@Tag("simulated")
@FullTier
class DisasterSimulationTest {
  @Test
  @DisplayName("two planned failovers in a row lose nothing, also with another number of groups")
  void twoPlannedFailovers() {
    DisasterScenarios.twoPlannedFailovers(1);
  }

  @Test
  @DisplayName(
      "a forced promotion has all writes before its time, and shuts the former cluster out")
  void forcedFailover() {
    DisasterScenarios.forcedFailover(1);
  }

  @Test
  @DisplayName("a cluster that was opened again is not replaced without force")
  void reopenedCluster() {
    DisasterScenarios.reopenedCluster(1);
  }

  @Test
  @DisplayName("a promotion that was given up is not reported as lossless again")
  void abandonedFailover() {
    DisasterScenarios.abandonedFailover(1);
  }

  @Test
  @DisplayName("erased data is in no file of the promoted cluster")
  void erasureBeforeFailover() {
    DisasterScenarios.erasureBeforeFailover(1);
  }

  @Test
  @DisplayName("a restore into another number of groups has all writes before its time")
  void restoreIntoOtherGroups() {
    DisasterScenarios.restoreIntoOtherGroups(1);
  }

  @Test
  @DisplayName("a restore into three directories founds one cluster, however often it crashes")
  void crashingLocalRestore() {
    DisasterScenarios.crashingLocalRestore(1);
  }

  @Test
  @DisplayName("nodes that each restore a single backup found one cluster")
  void singleBackupOnEachNode() {
    DisasterScenarios.singleBackupOnEachNode(1);
  }

  @Test
  @DisplayName("a sound archive passes its checks, and a backup has all writes before its time")
  void backupAndDrill() {
    DisasterScenarios.backupAndDrill(1);
  }

  @Test
  @DisplayName("random commands and faults break no rule, and a seed always gives the same run")
  void chaos() {
    assertThat(DisasterChaos.run(1).hash()).isEqualTo(DisasterChaos.run(1).hash());
  }

  @Test
  @DisplayName(
      "offsets rise above those that a restore discards, even if the new clocks are behind")
  void successorWithSlowClocks() {
    DisasterScenarios.successorWithSlowClocks(1);
  }

  @Test
  @DisplayName("a machine group has all commands before the time that the promotion reports")
  void busyMachineGroup() {
    DisasterScenarios.busyMachineGroup(1);
  }

  @Test
  @DisplayName("a standby can be promoted by force after the loss of the archive")
  void lostArchive() {
    DisasterScenarios.lostArchive(1);
  }
}
