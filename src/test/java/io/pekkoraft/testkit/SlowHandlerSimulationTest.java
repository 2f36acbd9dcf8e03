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

@Tag("simulated")
@FullTier
@ExtendWith(WithoutLogging.class)
class SlowHandlerSimulationTest {
  private static void overSeeds(int count, LongConsumer scenario) {
    LongStream.rangeClosed(1, Seeds.count(count)).forEach(scenario);
  }

  @Test
  @DisplayName("a handler that blocks for a minute on all peers causes no election")
  void blockedForAMinute() {
    overSeeds(2, SlowHandlerScenarios::blockedForAMinute);
  }

  @Test
  @DisplayName("a leader whose handler is blocked refuses the commands beyond its limit")
  void backpressure() {
    overSeeds(2, SlowHandlerScenarios::blockedLeaderRefusesCommands);
  }

  @Test
  @DisplayName("histories are linearizable under random faults while handlers block")
  void chaos() {
    overSeeds(3, SlowHandlerScenarios::chaos);
  }

  @Test
  @DisplayName("after a crash of the leader, the follower without a backlog is elected")
  void crash() {
    overSeeds(10, SlowHandlerScenarios::crashWithBackloggedFollower);
  }

  @Test
  @DisplayName("leadership is not transferred to a follower with a backlog")
  void transfer() {
    overSeeds(10, SlowHandlerScenarios::transferWithBackloggedFollower);
  }

  @Test
  @DisplayName("a peer with a backlog that alone can win the election hands leadership on")
  void handOver() {
    overSeeds(10, SlowHandlerScenarios::onlyBackloggedFollowerCanWin);
  }

  @Test
  @DisplayName("a leader's snapshot replaces the state only after the batch in flight")
  void snapshot() {
    overSeeds(5, SlowHandlerScenarios::snapshotDuringBatch);
  }

  @Test
  @DisplayName("a follower whose handler is blocked stops accepting entries at its memory limit")
  void boundedLog() {
    SlowHandlerScenarios.blockedFollowerBoundsItsLog(1);
  }
}
