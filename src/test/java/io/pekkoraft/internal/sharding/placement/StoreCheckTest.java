package io.pekkoraft.internal.sharding.placement;

import static io.pekkoraft.internal.sharding.placement.SamplePlacement.nodeWithClosedStore;
import static io.pekkoraft.internal.sharding.placement.SamplePlacement.nodeWithOpenStore;
import static io.pekkoraft.internal.sharding.placement.SamplePlacement.unreachableMember;
import static io.pekkoraft.internal.sharding.placement.SamplePlacement.upMember;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.sharding.placement.NodeDirectory.ClusterMember;
import io.pekkoraft.internal.sharding.placement.NodeDirectory.NodeInfo;
import io.pekkoraft.internal.sharding.placement.PlacementTable.Store;
import io.pekkoraft.internal.sharding.placement.PlacementTable.StoreState;
import io.pekkoraft.internal.sharding.placement.StoreCheck.Decision;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** In all tests, node m1 joined the cluster before node m2. */
class StoreCheckTest {
  private static final ClusterMember UP_M1 = upMember("m1", address("m1"));
  private static final ClusterMember UNREACHABLE_M1 = unreachableMember("m1", address("m1"));

  private static Address address(String member) {
    return new Address("pekko", "shop", member, 7400);
  }

  /** The store of a member. It has the same id on all members. */
  private static Store storeOn(String member) {
    return new Store("disk", member, "", 100, StoreState.UP);
  }

  private static NodeDirectory directory(ClusterMember m1, Map<String, NodeInfo> nodes) {
    return new NodeDirectory(List.of(m1, upMember("m2", address("m2"))), nodes);
  }

  private static Decision decide(NodeInfo node, NodeDirectory directory) {
    return new StoreCheck(node).decide(directory, /* waitsForSilentMembers= */ false);
  }

  @Test
  @DisplayName(
      "a node waits for members that have not told which store they have, but only for a limited"
          + " time")
  void waits() {
    var m2 = nodeWithClosedStore("m2", storeOn("m2"));
    var directory = directory(UP_M1, Map.of("m2", m2));
    assertThat(new StoreCheck(m2).decide(directory, /* waitsForSilentMembers= */ true))
        .isInstanceOf(Decision.Wait.class);
    assertThat(new StoreCheck(m2).decide(directory, /* waitsForSilentMembers= */ false))
        .isInstanceOf(Decision.Open.class);
  }

  @Test
  @DisplayName("two nodes with the same store are both refused if neither has opened it yet")
  void copy() {
    var nodes =
        Map.of(
            "m1",
            nodeWithClosedStore("m1", storeOn("m1")),
            "m2",
            nodeWithClosedStore("m2", storeOn("m2")));
    assertThat(decide(nodes.get("m2"), directory(UP_M1, nodes)))
        .isInstanceOf(Decision.Refuse.class);
    assertThat(decide(nodes.get("m1"), directory(UP_M1, nodes)))
        .isInstanceOf(Decision.Refuse.class);
  }

  @Test
  @DisplayName(
      "a node waits until the cluster has removed an unreachable member with the same store")
  void waitsForRemoval() {
    var nodes =
        Map.of(
            "m1",
            nodeWithClosedStore("m1", storeOn("m1")),
            "m2",
            nodeWithClosedStore("m2", storeOn("m2")));
    assertThat(decide(nodes.get("m2"), directory(UNREACHABLE_M1, nodes)))
        .as("the store may have been moved to m2, and the cluster has not removed the old node yet")
        .isInstanceOf(Decision.WaitForRemoval.class);
  }

  @Test
  @DisplayName("if two nodes have opened the same store, the node that joined later closes it")
  void bothOpen() {
    var nodes =
        Map.of(
            "m1",
            nodeWithOpenStore("m1", storeOn("m1")),
            "m2",
            nodeWithOpenStore("m2", storeOn("m2")));
    assertThat(decide(nodes.get("m2"), directory(UP_M1, nodes)))
        .isInstanceOf(Decision.Refuse.class);
    assertThat(decide(nodes.get("m1"), directory(UP_M1, nodes))).isInstanceOf(Decision.Open.class);
  }
}
