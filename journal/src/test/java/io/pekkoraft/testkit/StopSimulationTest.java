package io.pekkoraft.testkit;

import io.pekkoraft.FullTier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that a cluster that was closed for writes ({@code ctl close}) commits no write after the
 * final segment of its archive. The tests run the {@link StopScenarios} on simulated nodes.
 */
@Tag("simulated")
@FullTier
class StopSimulationTest {
  @Test
  @DisplayName("a node that was down during the closing is never elected")
  void absentNode() {
    StopScenarios.absentNode(1);
  }

  @Test
  @DisplayName("a closed cluster stays closed after a loss of power")
  void restart() {
    StopScenarios.restart(1);
  }

  @Test
  @DisplayName("a closed machine group applies no command and fires no timer")
  void machine() {
    StopScenarios.machine(1);
  }

  @Test
  @DisplayName(
      "faults during the closing leave no wrong final segment, and the cluster can be opened")
  void chaos() {
    StopScenarios.chaos(1);
  }
}
