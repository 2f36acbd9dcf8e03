package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests projections while events are deleted, new releases are deployed, and views are rebuilt. The
 * tests run {@link LedgerScenarios} and {@link LedgerChaos} on simulated nodes.
 */
@Tag("simulated")
@FullTier
class LedgerSimulationTest {
  @Test
  @DisplayName("paused projections get the events that were deleted meanwhile, and no query does")
  void shortPause() {
    LedgerScenarios.shortPause(2);
  }

  @Test
  @DisplayName(
      "a deletion waits for half of erase-within, and the view then says that it has a gap")
  void longPause() {
    LedgerScenarios.longPause(1);
  }

  @Test
  @DisplayName("a paused rebuild does not prolong the wait of a deletion")
  void longPauseInRebuild() {
    LedgerScenarios.longPauseInRebuild(2);
  }

  @Test
  @DisplayName("idle instances, deletions that wait, and the status append nothing to the logs")
  void idle() {
    LedgerScenarios.idle(2);
  }

  @Test
  @DisplayName("the number of instances rises and falls, and no event is lost or counted twice")
  void rescaling() {
    LedgerScenarios.rescaling(2);
  }

  @Test
  @DisplayName("an older release drops nothing that a newer one has written, and no query fails")
  void secondRelease() {
    LedgerScenarios.secondRelease(1);
  }

  @Test
  @DisplayName("readers see neither a failure nor an older state while the view is rebuilt")
  void rebuilds() {
    LedgerScenarios.rebuilds(2);
  }

  @Test
  @DisplayName("a rebuild has nothing of the entities that were deleted before it, and is complete")
  void rebuildAfterDeletedEntities() {
    LedgerScenarios.rebuildAfterDeletedEntities(2);
  }

  @Test
  @DisplayName("a view lacks exactly the events on its list of skipped ones")
  void badEvents() {
    LedgerScenarios.badEvents(1);
  }

  @Test
  @DisplayName("all of that holds together and under random faults, and the seed replays the run")
  void replays() {
    assertThat(LedgerChaos.run(2).hash()).isEqualTo(LedgerChaos.run(2).hash());
  }
}
