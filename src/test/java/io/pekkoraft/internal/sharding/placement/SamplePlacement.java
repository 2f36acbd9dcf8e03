package io.pekkoraft.internal.sharding.placement;

import io.pekkoraft.internal.sharding.placement.NodeDirectory.ClusterMember;
import io.pekkoraft.internal.sharding.placement.NodeDirectory.NodeInfo;
import io.pekkoraft.internal.sharding.placement.PlacementTable.Store;
import io.pekkoraft.internal.sharding.placement.PlacementTable.StoreState;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.pekko.actor.Address;

/**
 * Sample stores, cluster members and placement tables for tests. Store 1 has the id disk-1 and is
 * on node n1, and so on.
 */
final class SamplePlacement {
  static final String TABLE_ID = "table";
  static final String OTHER_CLUSTER_TABLE_ID = "other-table";

  private SamplePlacement() {}

  /** A cluster member that is up and has the cluster role of the nodes with a store. */
  static ClusterMember upMember(String name, Address address) {
    return new ClusterMember(
        name, address, /* isReachable= */ true, /* isUp= */ true, /* mayHaveStore= */ true);
  }

  /** A cluster member that is up and lacks the cluster role of the nodes with a store. */
  static ClusterMember upMemberWithoutStoreRole(String name, Address address) {
    return new ClusterMember(
        name, address, /* isReachable= */ true, /* isUp= */ true, /* mayHaveStore= */ false);
  }

  /** A cluster member that is unreachable and has the cluster role of the nodes with a store. */
  static ClusterMember unreachableMember(String name, Address address) {
    return new ClusterMember(
        name, address, /* isReachable= */ false, /* isUp= */ false, /* mayHaveStore= */ true);
  }

  static NodeInfo nodeWithOpenStore(String member, Store store) {
    return new NodeInfo(member, Optional.of(store), /* open= */ true);
  }

  static NodeInfo nodeWithClosedStore(String member, Store store) {
    return new NodeInfo(member, Optional.of(store), /* open= */ false);
  }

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
    var table = PlacementTable.create(TABLE_ID);
    for (var number = 1; number <= count; number++) {
      table = table.withNewStore(store(number));
    }
    return table;
  }
}
