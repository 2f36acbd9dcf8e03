package io.pekkoraft.internal.sharding.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.sharding.placement.NodeDirectory.ClusterMember;
import io.pekkoraft.internal.sharding.placement.NodeDirectory.NodeInfo;
import io.pekkoraft.internal.sharding.placement.PlacementTable.Store;
import io.pekkoraft.internal.sharding.placement.PlacementTable.StoreState;
import io.pekkoraft.internal.sharding.placement.StoreCheck.Decision;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** In all tests, node m1 joined the cluster before node m2. */
class StoreCheckTest {
  private static ClusterMember member(String name, boolean isReachable) {
    var address = new Address("pekko", "shop", name, 7400);
    return new ClusterMember(name, address, isReachable, isReachable, true);
  }

  private static NodeInfo node(String name, String storeId, boolean open) {
    var store = new Store(storeId, name, "", 100, StoreState.UP);
    return new NodeInfo(name, Optional.of(store), open);
  }

  private static NodeDirectory directory(boolean isM1Reachable, Map<String, NodeInfo> nodes) {
    return new NodeDirectory(List.of(member("m1", isM1Reachable), member("m2", true)), nodes);
  }

  private static Decision decide(String member, boolean open, NodeDirectory directory) {
    return new StoreCheck(node(member, "disk", open)).decide(directory, false);
  }

  @Test
  @DisplayName(
      "a node waits for members that have not told which store they have, but only for a limited"
          + " time")
  void waits() {
    var m2 = node("m2", "disk", false);
    var directory = directory(true, Map.of("m2", m2));
    assertThat(new StoreCheck(m2).decide(directory, true)).isInstanceOf(Decision.Wait.class);
    assertThat(new StoreCheck(m2).decide(directory, false)).isInstanceOf(Decision.Open.class);
  }

  @Test
  @DisplayName("two nodes with the same store are both refused if neither has opened it yet")
  void copy() {
    var nodes = Map.of("m1", node("m1", "disk", false), "m2", node("m2", "disk", false));
    assertThat(decide("m2", false, directory(true, nodes))).isInstanceOf(Decision.Refuse.class);
    assertThat(decide("m1", false, directory(true, nodes))).isInstanceOf(Decision.Refuse.class);
  }

  @Test
  @DisplayName(
      "a node waits until the cluster has removed an unreachable member with the same store")
  void waitsForRemoval() {
    var nodes = Map.of("m1", node("m1", "disk", false), "m2", node("m2", "disk", false));
    assertThat(decide("m2", false, directory(false, nodes)))
        .as("the store may have been moved to m2, and the cluster has not removed the old node yet")
        .isInstanceOf(Decision.WaitForRemoval.class);
  }

  @Test
  @DisplayName("if two nodes have opened the same store, the node that joined later closes it")
  void bothOpen() {
    var nodes = Map.of("m1", node("m1", "disk", true), "m2", node("m2", "disk", true));
    assertThat(decide("m2", true, directory(true, nodes))).isInstanceOf(Decision.Refuse.class);
    assertThat(decide("m1", true, directory(true, nodes))).isInstanceOf(Decision.Open.class);
  }
}
