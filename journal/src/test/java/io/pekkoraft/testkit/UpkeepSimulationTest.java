package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the scrub (the background verification of stored data) and erasure (the removal of deleted
 * data from the files) by running the {@link UpkeepScenarios} on simulated nodes.
 */
@Tag("simulated")
@FullTier
class UpkeepSimulationTest {
  @Test
  @DisplayName("the scrub finds a flipped bit, and only that replica is refilled")
  void flippedBit() {
    UpkeepScenarios.flippedBit(2);
  }

  @Test
  @DisplayName("only a majority outvotes a replica, whose files then stay until an erasure")
  void divergence() {
    UpkeepScenarios.divergence(1);
  }

  @Test
  @DisplayName("the files of a damaged replica stay while its group has no sound quorum")
  void lastCopies() {
    UpkeepScenarios.lastCopies(1);
  }

  @Test
  @DisplayName("an erasure keeps its deadline while a follower is down, which erases on its return")
  void followerIsDown() {
    UpkeepScenarios.followerIsDown(1);
  }

  @Test
  @DisplayName("an erasure waits for checkpoints, and ends them in its last quarter")
  void checkpoints() {
    UpkeepScenarios.checkpoints(1);
  }

  @Test
  @DisplayName("an erasure rewrites a replica only when the older views have ended")
  void openView() {
    UpkeepScenarios.openView(1);
  }

  @Test
  @DisplayName("an erasure deletes an unfinished copy that stands still")
  void abandonedCopy() {
    UpkeepScenarios.abandonedCopy(1);
  }

  @Test
  @DisplayName("an erasure ends an unfinished copy whose first bytes are still under way")
  void lateCopy() {
    UpkeepScenarios.lateCopy(1);
  }

  @Test
  @DisplayName("a node that gets a copy after a requested erasure erases again before it confirms")
  void requestAndCopy() {
    UpkeepScenarios.requestAndCopy(1);
  }

  @Test
  @DisplayName("a requested erasure does not wait for the lease of an abandoned checkpoint")
  void requestAndAbandonedCheckpoint() {
    UpkeepScenarios.requestAndAbandonedCheckpoint(1);
  }

  @Test
  @DisplayName("a requested erasure says how long it waits for a stalled copy, and then deletes it")
  void requestAndAbandonedCopy() {
    UpkeepScenarios.requestAndAbandonedCopy(1);
  }

  @Test
  @DisplayName("replicas that are at different batches are all found sound")
  void busyScrub() {
    UpkeepScenarios.busyScrub(1);
  }

  @Test
  @DisplayName("a node erases what a replica has left behind, although no deletion reaches it")
  void movedReplica() {
    UpkeepScenarios.movedReplica(1);
  }

  @Test
  @DisplayName("no sound replica is outvoted under random faults, and the seed replays the run")
  void replays() {
    assertThat(UpkeepScenarios.chaos(6).hash()).isEqualTo(UpkeepScenarios.chaos(6).hash());
  }
}
