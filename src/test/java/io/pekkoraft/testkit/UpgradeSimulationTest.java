package io.pekkoraft.testkit;

import io.pekkoraft.Seeds;
import io.pekkoraft.WithoutLogging;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@Tag("simulated")
@ExtendWith(WithoutLogging.class)
class UpgradeSimulationTest {
  private static void overSeeds(LongConsumer scenario) {
    LongStream.rangeClosed(1, Seeds.count(2)).forEach(scenario);
  }

  @Test
  @DisplayName("a plain group keeps the old format until all members answer a request to finalize")
  void rollingUpgrade() {
    overSeeds(UpgradeScenarios::rollingUpgrade);
  }

  @Test
  @DisplayName("a new group starts finalized, unless a founder's node may still be rolled back")
  void newGroup() {
    overSeeds(UpgradeScenarios::newGroup);
  }

  @Test
  @DisplayName("a group of a cluster is finalized with its cluster")
  void placedGroup() {
    overSeeds(UpgradeScenarios::placedGroup);
  }

  @Test
  @DisplayName("a finalized group refuses a node of an older release as a voter and as a learner")
  void oldNewcomer() {
    overSeeds(UpgradeScenarios::oldNewcomer);
  }
}
