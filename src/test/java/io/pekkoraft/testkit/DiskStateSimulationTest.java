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
  @DisplayName("the scrub finds a silently changed value, and the leader's state repairs it")
  void corruptStore() {
    overSeeds(2, DiskStateScenarios::corruptStore);
  }

  @Test
  @DisplayName("a suspect store that passes the check at the next start is kept")
  void temporaryDamage() {
    overSeeds(1, DiskStateScenarios::temporaryDamage);
  }

  @Test
  @DisplayName("a suspect store that can't be opened is tried again, so an outage needs no repair")
  void outageOfAllStores() {
    overSeeds(1, DiskStateScenarios::outageOfAllStores);
  }

  @Test
  @DisplayName("a failed export starts the scrub at once, so a corrupt leader is replaced")
  void corruptExport() {
    overSeeds(1, DiskStateScenarios::corruptExport);
  }

  @Test
  @DisplayName("a sole voter rewrites a lost snapshot file from its store, with its timers")
  void lostSnapshotFile() {
    overSeeds(2, DiskStateScenarios::lostSnapshotFile);
  }

  @Test
  @DisplayName("nearly full disks refuse commands without a restart, and the group resumes")
  void nearlyFullDisks() {
    overSeeds(1, DiskStateScenarios::nearlyFullDisks);
  }

  @Test
  @DisplayName("an export or an import that would fill the disk waits for space")
  void transferWithoutRoom() {
    overSeeds(2, DiskStateScenarios::transferWithoutRoom);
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
