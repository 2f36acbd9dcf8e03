package io.pekkoraft.testkit;

import io.pekkoraft.FullTier;
import io.pekkoraft.Seeds;
import io.pekkoraft.WithoutLogging;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs the {@link OutsideClientScenarios}. */
@Tag("simulated")
@ExtendWith(WithoutLogging.class)
@FullTier
class OutsideClientSimulationTest {
  private static LongStream seeds(int count) {
    return LongStream.rangeClosed(1, Seeds.count(count));
  }

  @Test
  @DisplayName("under random faults, outside clients and watchers resume, and stay linearizable")
  void randomFaults() {
    seeds(24).forEach(OutsideClientScenarios::chaos);
  }

  @Test
  @DisplayName("a client outlives all addresses that it has known")
  void allAddressesChange() {
    seeds(4).forEach(OutsideClientScenarios::allAddressesChange);
  }

  @Test
  @DisplayName("a watcher catches up although other clients have used up the node's memory")
  void watchersCatchUpWithoutMemory() {
    seeds(2).forEach(OutsideClientScenarios::watchersCatchUpWithoutMemory);
  }

  @Test
  @DisplayName("a client remembers the members through an outage of all nodes")
  void seedNeverReturns() {
    seeds(4).forEach(OutsideClientScenarios::seedNeverReturns);
  }

  @Test
  @DisplayName("a broken connection neither repeats a command nor hides its effect")
  void brokenConnections() {
    seeds(4).forEach(OutsideClientScenarios::brokenConnections);
  }
}
