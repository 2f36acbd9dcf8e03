package io.pekkoraft.testkit;

import io.pekkoraft.FullTier;
import io.pekkoraft.Seeds;
import io.pekkoraft.WithoutLogging;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests the actor that runs only on the leader ({@code RaftGroup.spawnWhileLeader}) by running the
 * {@link LeaderActorScenarios} in the simulator. {@link NotificationChaos} tests the same feature
 * under random faults.
 */
@Tag("simulated")
@ExtendWith(WithoutLogging.class)
@FullTier
class LeaderActorSimulationTest {
  private static void overSeeds(LongConsumer scenario) {
    LongStream.rangeClosed(1, Seeds.count(4)).forEach(scenario);
  }

  @Test
  @DisplayName(
      "the actor moves with a transfer, and starts only when the leader has applied its log")
  void startsAfterReplay() {
    overSeeds(LeaderActorScenarios::startsAfterReplay);
  }

  @Test
  @DisplayName("the actor stops within an election timeout when its leader is cut off")
  void lostQuorum() {
    overSeeds(LeaderActorScenarios::lostQuorum);
  }

  @Test
  @DisplayName("the actor does not run while its leader can't apply a command")
  void cannotApply() {
    overSeeds(LeaderActorScenarios::cannotApply);
  }

  @Test
  @DisplayName("leadership leaves a node on which the actor keeps failing, even the preferred one")
  void failsOnPreferredLeader() {
    overSeeds(LeaderActorScenarios::failsOnPreferredLeader);
  }

  @Test
  @DisplayName("if the actor fails on every node, leadership visits each node once and then stays")
  void failsEverywhere() {
    overSeeds(LeaderActorScenarios::failsEverywhere);
  }

  @Test
  @DisplayName("a node is tried again after an hour, and then after two more hours")
  void failuresExpire() {
    overSeeds(LeaderActorScenarios::failuresExpire);
  }

  @Test
  @DisplayName("a node that has failed is tried again if the actor has worked elsewhere since")
  void failsAfterSharedOutage() {
    overSeeds(LeaderActorScenarios::failsAfterSharedOutage);
  }
}
