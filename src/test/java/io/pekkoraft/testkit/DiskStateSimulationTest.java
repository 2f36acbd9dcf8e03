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

/** Runs {@link DiskStateScenarios}. */
@Tag("simulated")
@ExtendWith(WithoutLogging.class)
@FullTier
class DiskStateSimulationTest {
  private static void overSeeds(int count, LongConsumer scenario) {
    LongStream.rangeClosed(1, count).forEach(scenario);
  }

  @Test
  @DisplayName("a growing state is flushed, not written to snapshots, and survives a power loss")
  void growthAndRestart() {
    overSeeds(1, DiskStateScenarios::growthAndRestart);
  }

  @Test
  @DisplayName("an unsynced batch may survive or not, and sessions and timers match the state")
  void storeAheadOfSnapshot() {
    overSeeds(4, DiskStateScenarios::storeAheadOfSnapshot);
  }

  @Test
  @DisplayName("a sole voter answers a retried command from the session in its store")
  void storeAheadOfSoleVoter() {
    overSeeds(2, seed -> DiskStateScenarios.storeAheadOfSnapshot(seed, 1));
  }

  @Test
  @DisplayName("a peer whose first flush keeps failing does not leave a store at each restart")
  void failedFirstFlush() {
    overSeeds(1, DiskStateScenarios::failedFirstFlush);
  }

  @Test
  @DisplayName("the result of emptyState stays empty, however often a handler persists it")
  void reusedEmptyMap() {
    overSeeds(1, DiskStateScenarios::reusedEmptyMap);
  }

  @Test
  @DisplayName("each command keeps its version when the store is ahead of the snapshot")
  void raisedVersion() {
    overSeeds(1, DiskStateScenarios::raisedVersion);
  }

  @Test
  @DisplayName("a peer continues from a store that is ahead of its log")
  void storeAheadOfLog() {
    overSeeds(2, DiskStateScenarios::storeAheadOfLog);
  }

  @Test
  @DisplayName("a lagging follower installs an export despite a power loss, and no files remain")
  void laggingFollower() {
    overSeeds(2, DiskStateScenarios::laggingFollower);
  }

  @Test
  @DisplayName("a missing or outdated store is detected, and replaced with the leader's state")
  void lostStore() {
    overSeeds(2, DiskStateScenarios::lostStore);
  }

  @Test
  @DisplayName("a store that no snapshot names is never read after a restart")
  void failedSnapshotFile() {
    overSeeds(1, DiskStateScenarios::failedSnapshotFile);
  }

  @Test
  @DisplayName("a state that differs is quarantined, and is kept aside when it is repaired")
  void divergence() {
    overSeeds(1, DiskStateScenarios::divergence);
  }

  @Test
  @DisplayName("under random faults, histories with sessions and timers are linearizable")
  void randomFaults() {
    overSeeds(Seeds.count(12), DiskStateScenarios::randomFaults);
  }
}
