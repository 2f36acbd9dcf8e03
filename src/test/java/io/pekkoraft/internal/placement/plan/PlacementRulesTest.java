package io.pekkoraft.internal.placement.plan;

import static io.pekkoraft.internal.placement.plan.SamplePlacement.TABLE_ID;
import static io.pekkoraft.internal.placement.plan.SamplePlacement.store;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.placement.plan.PlacementRules.Observation;
import io.pekkoraft.internal.placement.plan.PlacementTable.Store;
import io.pekkoraft.internal.placement.plan.PlacementTable.StoreState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class PlacementRulesTest {
  private static final Duration LOST_AFTER = Duration.ofMinutes(10);
  private static final int MOVES_PER_STORE = 100;
  private static final PlacementRules RULES = new PlacementRules(LOST_AFTER, MOVES_PER_STORE);

  private static List<Store> stores(int... numbers) {
    return IntStream.of(numbers).mapToObj(SamplePlacement::store).toList();
  }

  private static PlacementTable next(
      PlacementTable table, List<Store> present, Map<Integer, Duration> away) {
    return RULES.next(
        table, new Observation(present, away, away.keySet(), SamplePlacement.leadersOf(table)));
  }

  private static PlacementTable fourStores() {
    var first = PlacementRules.firstTable(TABLE_ID, stores(1, 2, 3, 4), 4, 3);
    return next(first, stores(1, 2, 3, 4), Map.of());
  }

  @Test
  @DisplayName("the first table has the given stores, the placement group and the entity groups")
  void first() {
    var first = PlacementRules.firstTable(TABLE_ID, stores(3, 2, 1), 4, 3);
    assertThat(first.groups()).containsKeys(PlacementTable.GROUP, "entities-3").hasSize(5);
    assertThat(first.stores().get(2).node()).isEqualTo("n2");
  }

  @Test
  @DisplayName(
      "a store is lost after it has been away for lost-after, and is up again when it returns")
  void lost() {
    var table = fourStores();
    var early = next(table, stores(2, 3, 4), Map.of(1, LOST_AFTER.minusMillis(1)));
    assertThat(early).isEqualTo(table);

    var lost = next(table, stores(2, 3, 4), Map.of(1, LOST_AFTER));
    assertThat(lost.stores().get(1).state()).isEqualTo(StoreState.LOST);
    assertThat(lost.moves()).isNotEmpty().allMatch(move -> move.from() == 1);
    assertThat(next(lost, stores(1, 2, 3, 4), Map.of()).stores().get(1).state())
        .isEqualTo(StoreState.UP);
  }

  @Test
  @DisplayName("a draining store that was lost is still draining when it returns")
  void lostWhileDraining() {
    var draining = fourStores().withStore(1, store -> store.withState(StoreState.DRAINING));

    var lost = next(draining, stores(2, 3, 4), Map.of(1, LOST_AFTER));
    assertThat(lost.moves()).isNotEmpty().allMatch(move -> move.from() == 1);

    var stillLost = next(lost, stores(2, 3, 4), Map.of(1, LOST_AFTER.plusSeconds(1)));
    var returned = next(stillLost, stores(1, 2, 3, 4), Map.of());
    assertThat(returned.stores().get(1).state()).isEqualTo(StoreState.DRAINING);
  }

  @Test
  @DisplayName("the leaders are balanced once no transfer would spread them more evenly")
  void leadersBalanced() {
    var bothStores = new TreeSet<>(Set.of(1, 2));
    var table =
        SamplePlacement.tableWithStores(2)
            .withGroup(PlacementTable.GROUP, bothStores)
            .withGroup("a-0", bothStores)
            .withGroup("a-1", bothStores);

    assertThat(PlacementRules.areLeadersBalanced(table, Map.of("a-0", 1, "a-1", 2))).isTrue();
    assertThat(
            PlacementRules.areLeadersBalanced(
                table, Map.of("a-0", 1, "a-1", 1, PlacementTable.GROUP, 2)))
        .as("the leader of the placement group does not count")
        .isFalse();
    assertThat(PlacementRules.areLeadersBalanced(table, Map.of("a-0", 1, "unknown-0", 1)))
        .as("a group that the table does not have yet does not count")
        .isTrue();
  }

  @Test
  @DisplayName("a placement is not balanced while a store is away, new or draining")
  void balanced() {
    var table = fourStores();
    var leaders = SamplePlacement.leadersOf(table);
    var all = Set.of("disk-1", "disk-2", "disk-3", "disk-4");
    assertThat(PlacementRules.isBalanced(table, all, leaders)).isTrue();
    assertThat(PlacementRules.isBalanced(table, Set.of("disk-1", "disk-2", "disk-3"), leaders))
        .as("a store is away")
        .isFalse();
    var withNew = Set.of("disk-1", "disk-2", "disk-3", "disk-4", "disk-5");
    assertThat(PlacementRules.isBalanced(table, withNew, leaders))
        .as("a new store is not in the table yet")
        .isFalse();
    var draining = table.withStore(1, store -> store.withState(StoreState.DRAINING));
    assertThat(PlacementRules.isBalanced(draining, all, leaders)).isFalse();
  }

  @Test
  @DisplayName("no store is declared lost while half of the stores are away")
  void partition() {
    var away = Map.of(1, LOST_AFTER, 2, LOST_AFTER);
    assertThat(next(fourStores(), stores(3, 4), away)).isEqualTo(fourStores());
  }

  @Test
  @DisplayName(
      "a lost store without replicas is removed from the table, and gets a new number if it"
          + " returns")
  void removesLostStore() {
    var table = fourStores().withStore(1, store -> store.withState(StoreState.LOST));
    for (var group : table.groupsOn(1)) {
      var members = new TreeSet<>(table.groups().get(group));
      members.remove(1);
      table = table.withGroup(group, members);
    }
    var without = next(table, stores(2, 3, 4), Map.of(1, LOST_AFTER));
    assertThat(without.stores()).containsOnlyKeys(2, 3, 4);
    assertThat(next(without, stores(1, 2, 3, 4), Map.of()).storeNumberOf("disk-1")).contains(5);
  }

  @Test
  @DisplayName("no replica is moved while the placement is paused")
  void paused() {
    var table = fourStores().withPaused(true);
    var draining = table.withStore(1, store -> store.withState(StoreState.DRAINING));
    assertThat(next(draining, stores(1, 2, 3, 4), Map.of()).moves()).isEmpty();
  }
}
