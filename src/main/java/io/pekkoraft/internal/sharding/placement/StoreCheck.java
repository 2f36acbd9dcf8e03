package io.pekkoraft.internal.sharding.placement;

import io.pekkoraft.internal.sharding.placement.NodeDirectory.ClusterMember;
import io.pekkoraft.internal.sharding.placement.NodeDirectory.NodeInfo;
import java.util.List;

/**
 * Decides whether a node may open its store. A data directory can be copied, and two nodes with the
 * same journals could vote twice. If two nodes have opened the same store before they learn of each
 * other, the node that joined the cluster later closes its store.
 *
 * @param self the node, with its store
 */
record StoreCheck(NodeInfo self) {
  /** The decision about the node's store. */
  sealed interface Decision {
    /** The node opens the store, or keeps it open. */
    record Open() implements Decision {}

    /** The node waits for reachable members to tell which stores they have. */
    record Wait() implements Decision {}

    /**
     * The node waits until the cluster has removed an unreachable member, which may still use the
     * store.
     */
    record WaitForRemoval(String reason) implements Decision {}

    /** The node must not use the store. */
    record Refuse(String reason) implements Decision {}
  }

  /**
   * @param waitsForSilentMembers whether the node still waits for members that are reachable, but
   *     have not told which store they have
   */
  Decision decide(NodeDirectory directory, boolean waitsForSilentMembers) {
    var others = directory.othersWithStoreOf(self);
    if (self.open()) {
      return directory.isOpenedByOlder(self) ? refuseAsCopy(others) : new Decision.Open();
    }
    if (others.stream().anyMatch(ClusterMember::isReachable)) {
      return refuseAsCopy(others);
    }
    if (!others.isEmpty()) {
      return new Decision.WaitForRemoval(
          "Store "
              + storeId()
              + " belongs to "
              + NodeDirectory.names(others)
              + ", which is still a member of the cluster, though it is unreachable. This node"
              + " continues when the cluster has removed that member.");
    }
    return waitsForSilentMembers && !directory.silentMembers(self.member()).isEmpty()
        ? new Decision.Wait()
        : new Decision.Open();
  }

  private String storeId() {
    return self.store().orElseThrow().id();
  }

  private Decision refuseAsCopy(List<ClusterMember> others) {
    return new Decision.Refuse(
        "Store "
            + storeId()
            + " is also used by "
            + NodeDirectory.names(others)
            + ": one of the two data directories is a copy of the other. Stop both nodes, and start"
            + " only the node with the original directory.");
  }
}
