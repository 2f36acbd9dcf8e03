package io.pekkoraft.internal.sharding.placement;

import io.pekkoraft.internal.sharding.placement.PlacementTable.Store;
import io.pekkoraft.internal.sharding.placement.PlacementTable.StoreState;
import java.util.Map;
import java.util.TreeMap;

/**
 * Sample stores and placement tables for tests. Store 1 has the id disk-1 and is on node n1, and so
 * on.
 */
final class SamplePlacement {
  private SamplePlacement() {}

  static Store store(int number) {
    return new Store("disk-" + number, "n" + number, "", 100, StoreState.UP);
  }

  /** A leader for each group of the table: the group's store with the lowest number. */
  static Map<String, Integer> leadersOf(PlacementTable table) {
    var leaders = new TreeMap<String, Integer>();
    table.groups().forEach((group, stores) -> leaders.put(group, stores.first()));
    return leaders;
  }

  /** A table with the stores 1 to {@code count}, and without groups. */
  static PlacementTable tableWithStores(int count) {
    var table = PlacementTable.create("t");
    for (var number = 1; number <= count; number++) {
      table = table.withNewStore(store(number));
    }
    return table;
  }
}
