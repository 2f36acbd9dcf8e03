package io.pekkoraft.internal.sharding.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.sharding.placement.PlacementTable.Move;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class TableAnnouncementsTest {
  private static final Move FIRST_MOVE = new Move("Show-0", 1, 4);
  private static final PlacementTable MOVING =
      SamplePlacement.tableWithStores(5)
          .withGroup("Show-0", new TreeSet<>(Set.of(1, 2, 3)))
          .withGroup("Show-1", new TreeSet<>(Set.of(1, 2, 3)))
          .withMoves(List.of(FIRST_MOVE));

  @Test
  @DisplayName("when a move begins, only its target needs the table at once")
  void newMove() {
    var next = MOVING.withMoves(List.of(new Move("Show-1", 2, 5)));

    assertThat(TableAnnouncements.urgentStores(MOVING, next)).contains(Set.of(5));
  }

  @Test
  @DisplayName(
      "all nodes need the table at once when a store is added, the placement is paused or the last"
          + " move ends")
  void otherChanges() {
    var withNewStore = MOVING.withNewStore(SamplePlacement.store(6));

    assertThat(TableAnnouncements.urgentStores(MOVING, withNewStore)).isEmpty();
    assertThat(TableAnnouncements.urgentStores(MOVING, MOVING.withPaused(true))).isEmpty();
    assertThat(TableAnnouncements.urgentStores(MOVING, MOVING.withCancelled(FIRST_MOVE))).isEmpty();
  }

  @Test
  @DisplayName("all nodes need the table at once when a group begins to move its only replica")
  void moveOfOnlyReplicaIsAnnouncedAtOnce() {
    var previous = MOVING.withGroup("Show-1", new TreeSet<>(Set.of(2)));
    var next = previous.withMoves(List.of(new Move("Show-1", 2, 5)));

    assertThat(TableAnnouncements.urgentStores(previous, next)).isEmpty();
  }

  @Test
  @DisplayName("the new peer of a move counts as unknown for 2 s, while the table is delivered")
  void unknownPeers() {
    var announcements = new TableAnnouncements();
    announcements.recordMove(FIRST_MOVE, 0);

    assertThat(announcements.groupsWithUnknownPeers(Duration.ofMillis(1999).toNanos()))
        .containsExactly("Show-0");
    assertThat(announcements.groupsWithUnknownPeers(Duration.ofSeconds(2).toNanos())).isEmpty();
  }

  @Test
  @DisplayName(
      "a member that was just sent a table gets the next one only after a minimum interval")
  void limitsTheRate() {
    var announcements = new TableAnnouncements();
    announcements.recordSent("n1", 0);

    assertThat(announcements.isDue("n1", Duration.ofSeconds(1).toNanos())).isFalse();
    assertThat(announcements.isDue("n2", Duration.ofSeconds(1).toNanos())).isTrue();
    assertThat(announcements.isDue("n1", Duration.ofSeconds(2).toNanos())).isTrue();
  }
}
