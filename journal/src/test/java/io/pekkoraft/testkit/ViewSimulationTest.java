package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests projections and their views on simulated nodes. The scenarios are in {@link ViewScenarios},
 * {@link LocalReadScenarios}, {@link ViewMaintenanceScenarios}, {@link ShelfLoad} and {@link
 * ViewChaos}.
 */
@Tag("simulated")
@FullTier
class ViewSimulationTest {
  @Test
  @DisplayName("instances that run twice, share rows and fail apply each event once")
  void rivals() {
    ViewScenarios.rivals(1);
  }

  @Test
  @DisplayName("a view commits ten times a second, and at once for a reader on another node")
  void collecting() {
    ViewScenarios.collecting(1);
  }

  @Test
  @DisplayName("a view has all events but those on its list, also if rivals skip different ones")
  void skippingRivals() {
    ViewScenarios.skippingRivals(1);
  }

  @Test
  @DisplayName("an unreadable event is listed by the commit that passes it")
  void unreadableEvent() {
    ViewScenarios.unreadableEvent(1);
  }

  @Test
  @DisplayName("a commit whose reply is lost takes effect once")
  void lostReply() {
    ViewScenarios.lostReply(1);
  }

  @Test
  @DisplayName("an instance that has missed a rebuild changes no row")
  void missedRebuild() {
    ViewScenarios.missedRebuild(1);
  }

  @Test
  @DisplayName("a slow instance gets its turn at a row that another keeps changing")
  void slowInstance() {
    ViewScenarios.slowInstance(1);
  }

  @Test
  @DisplayName("a new index counts as complete only while it has all rows")
  void newIndex() {
    ViewScenarios.newIndex(1);
  }

  @Test
  @DisplayName("a commit follows its events in the one order, also if its clock is behind")
  void skewedClocks() {
    ViewScenarios.skewedClocks(1);
  }

  @Test
  @DisplayName("at 20 events a second, most transactions on followers need no read from the leader")
  void localReadsOfFewEvents() {
    LocalReadScenarios.fewEvents(1);
  }

  @Test
  @DisplayName("at 200 events a second, that also holds for a follower that the leader defers")
  void localReadsOfManyEvents() {
    LocalReadScenarios.manyEvents(1);
  }

  @Test
  @DisplayName("the quorum rounds of waits and reads leave out the deferred follower")
  void waitingReaders() {
    LocalReadScenarios.waitingReaders(1);
  }

  @Test
  @DisplayName("an instance goes on if its node has no replica, or if its disk stalls")
  void withoutUsableReplica() {
    LocalReadScenarios.withoutUsableReplica(1);
  }

  @Test
  @DisplayName("instances that query and change overlapping ranges take effect in a serial order")
  void overlappingRanges() {
    ShelfLoad.overlappingRanges(1);
  }

  @Test
  @DisplayName("a large change is seen wholly or not at all, also if its leader is cut off")
  void largeChanges() {
    ShelfLoad.largeChanges(1);
  }

  @Test
  @DisplayName("both hold under random faults")
  void shelvesUnderFaults() {
    ShelfLoad.chaos(1);
  }

  @Test
  @DisplayName("under random faults a view is the fold of its events, and the seed replays the run")
  void replays() {
    assertThat(ViewChaos.run(1).hash()).isEqualTo(ViewChaos.run(1).hash());
  }

  @Test
  @DisplayName("the old rows take events again if the switch to a rebuild cannot complete")
  void abandonedSwitch() {
    ViewMaintenanceScenarios.abandonedSwitch(1);
  }

  @Test
  @DisplayName("a new index that throws for some rows fails alone, until a release corrects it")
  void failedIndex() {
    ViewMaintenanceScenarios.failedIndex(1);
  }

  @Test
  @DisplayName("a stopped instance that holds deletions is a problem, until an operator retires it")
  void retiredInstance() {
    ViewMaintenanceScenarios.retiredInstance(1);
  }

  @Test
  @DisplayName("a view is complete until the tag of its retired instance gets another event")
  void unusedTag() {
    ViewMaintenanceScenarios.unusedTag(1);
  }

  @Test
  @DisplayName("a backfill that fails is repeated, and no instance restarts")
  void failedBackfill() {
    ViewMaintenanceScenarios.failedBackfill(1);
  }
}
