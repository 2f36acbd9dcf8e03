package io.pekkoraft.testkit;

import io.pekkoraft.FullTier;
import io.pekkoraft.Seeds;
import io.pekkoraft.WithoutLogging;
import io.pekkoraft.internal.cluster.placement.plan.LeaderPlanner;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@FullTier
@Tag("simulated")
@ExtendWith(WithoutLogging.class)
class LeaderPlannerSimulationTest {
  @Test
  @DisplayName("the planner transfers no leadership to a peer on which the leader's actor fails")
  void avoidsFailingActor() {
    for (var seed = 1; seed <= Seeds.count(4); seed++) {
      LeaderActorScenarios.failsOnPreferredLeader(seed, LeaderPlanner::canTakeOver);
    }
  }
}
