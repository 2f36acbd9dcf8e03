package io.pekkoraft.internal.sharding.placement;

import static io.pekkoraft.internal.sharding.placement.SamplePlacement.tableWithStores;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.sharding.placement.LeaderPlanner.Transfer;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class LeaderPlannerTest {
  private static final int NO_LIMIT = 1000;

  private static PlacementTable table(int stores, Map<String, Set<Integer>> groups) {
    var table = tableWithStores(stores);
    for (var group : groups.entrySet()) {
      table = table.withGroup(group.getKey(), new TreeSet<>(group.getValue()));
    }
    return table;
  }

  @Test
  @DisplayName(
      "a store that leads all groups transfers leadership until the leaders are evenly spread")
  void spreadsLeadersEvenly() {
    var groups = new TreeMap<String, Set<Integer>>();
    var leaders = new TreeMap<String, Integer>();
    for (var i = 0; i < 7; i++) {
      groups.put("Show-" + i, Set.of(1, 2, 3));
      leaders.put("Show-" + i, 1);
    }
    var table = table(3, groups);
    var transfers = new LeaderPlanner(table, Set.of(1, 2, 3), leaders).next(NO_LIMIT);
    assertThat(transfers).hasSize(4);
    assertThat(transfers.stream().filter(transfer -> transfer.to() == 2)).hasSize(2);
    assertThat(new LeaderPlanner(table, Set.of(1, 2, 3), leaders).next(1)).hasSize(1);
    assertThat(new LeaderPlanner(table, Set.of(1), leaders).next(NO_LIMIT))
        .as("stores 2 and 3 have not been present for long enough")
        .isEmpty();
    assertThat(
            new LeaderPlanner(table, Set.of(1, 2, 3), leaders)
                .excluding(groups.keySet())
                .next(NO_LIMIT))
        .as("all groups are excluded")
        .isEmpty();
  }

  @Test
  @DisplayName("leaders are balanced through a third store if two stores have no group in common")
  void balancesThroughThirdStore() {
    var table =
        table(
            3,
            Map.of(
                "a-0", Set.of(1, 2), "a-1", Set.of(1, 2), "a-2", Set.of(2, 3), "a-3", Set.of(2)));
    var leaders = Map.of("a-0", 1, "a-1", 1, "a-2", 2);
    assertThat(new LeaderPlanner(table, Set.of(1, 2, 3), leaders).next(NO_LIMIT))
        .hasSize(2)
        .contains(new Transfer("a-2", 3))
        .anyMatch(transfer -> transfer.to() == 2);
  }
}
