package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests views that read several entity types while entities are erased, events are skipped, and new
 * releases of the application are deployed. The tests run {@link CustomerViewScenarios} and {@link
 * CustomerViewChaos} on simulated nodes.
 */
@Tag("simulated")
@FullTier
class CustomerViewSimulationTest {
  @Test
  @DisplayName("a source that merges, splits or filters gives an exact view, or is rejected")
  void backlogOfTwoTypes() {
    CustomerViewScenarios.backlogOfTwoTypes(1);
  }

  @Test
  @DisplayName("an erasure does not succeed while a view has skipped the entity's last event")
  void skippedLastEvent() {
    CustomerViewScenarios.skippedLastEvent(1);
  }

  @Test
  @DisplayName("an erasure does not succeed while an older release has left rows in a new table")
  void erasureDuringRollout() {
    CustomerViewScenarios.erasureDuringRollout(1);
  }

  @Test
  @DisplayName("a wait does not complete if the view lacks an earlier event of the entity")
  void waitsBehindLostEvents() {
    CustomerViewScenarios.waitsBehindLostEvents(1);
  }

  @Test
  @DisplayName("a new view and a rebuild are complete without the erased entities")
  void viewsAfterErasure() {
    CustomerViewScenarios.viewsAfterErasure(2);
  }

  @Test
  @DisplayName("a reader gets no partial answer while an instance is rejected")
  void partlyRejectedView() {
    CustomerViewScenarios.partlyRejectedView(1);
  }

  @Test
  @DisplayName("an index whose function throws on an old row does not stop the events")
  void throwingIndex() {
    CustomerViewScenarios.throwingIndex(1);
  }

  @ParameterizedTest(name = "seed {0}")
  @ValueSource(longs = {1, 2, 3})
  @DisplayName("all of that holds together, and under random faults")
  void chaos(long seed) {
    CustomerViewChaos.run(seed);
  }

  @Test
  @DisplayName("the seed replays the run")
  void replays() {
    assertThat(CustomerViewChaos.run(4).hash()).isEqualTo(CustomerViewChaos.run(4).hash());
  }
}
