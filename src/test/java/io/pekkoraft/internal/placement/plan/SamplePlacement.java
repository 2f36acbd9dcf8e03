package io.pekkoraft.internal.placement.plan;

import io.pekkoraft.internal.placement.plan.PlacementTable.Store;
import io.pekkoraft.internal.placement.plan.PlacementTable.StoreState;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.pekko.actor.Address;

/**
 * Sample stores and placement tables for tests. Store 1 has the id disk-1 and is on node n1, and so
 * on.
 */
public final class SamplePlacement {
  public static final String TABLE_ID = "table";
  public static final String OTHER_CLUSTER_TABLE_ID = "other-table";

  private SamplePlacement() {}

  public static Store store(int number) {
    return new Store(
        "disk-" + number, "n" + number, "", 100, address(number).toString(), StoreState.UP);
  }

  /** A leader for each group of the table: the group's store with the lowest number. */
  public static Map<String, Integer> leadersOf(PlacementTable table) {
    var leaders = new TreeMap<String, Integer>();
    table.groups().forEach((group, stores) -> leaders.put(group, stores.first()));
    return leaders;
  }

  /** A table with the stores 1 to {@code count}, and without groups. */
  public static PlacementTable tableWithStores(int count) {
    var table = PlacementTable.create(TABLE_ID);
    for (var number = 1; number <= count; number++) {
      table = table.withNewStore(store(number));
    }
    return table;
  }

  public static Address address(int number) {
    return new Address("pekko", "shop", "h" + number, 1);
  }

  /** Of four stores, 2 and 3 are given up. The group g has been recovered on store 1. */
  public static PlacementTable recoveredTable() {
    var table = tableWithStores(4).withGroup("g", new TreeSet<>(Set.of(1, 2, 3)));
    for (var lost : Set.of(2, 3)) {
      table =
          table
              .withStore(lost, store -> store.withState(StoreState.LOST))
              .withRecoveries(table.recoveries().abandoning(store(lost).id()));
    }
    return table.withRecoveries(table.recoveries().with("g", new Recoveries.Generation(7, 1)));
  }
}
