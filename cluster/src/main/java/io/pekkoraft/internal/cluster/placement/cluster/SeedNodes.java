package io.pekkoraft.internal.cluster.placement.cluster;

import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Cluster;

/**
 * Validates {@code pekko.cluster.seed-nodes} when a node starts, to reject a configuration that
 * would split the nodes into separate clusters.
 */
public final class SeedNodes {
  private static final String SEED_NODES = "pekko.cluster.seed-nodes";

  private SeedNodes() {}

  /**
   * Checks that this node is not the only entry in its list of seed nodes. Such a node would form a
   * new cluster at each start, instead of rejoining the other nodes.
   *
   * @param replicas the number of replicas of each group
   * @throws IllegalArgumentException if {@code pekko.cluster.seed-nodes} names only this node, and
   *     {@code replicas} is greater than 1, or if {@link #requireDiskOnFirstSeed} fails
   */
  public static void requireOtherSeedNode(ActorSystem<?> system, int replicas) {
    var seeds = system.settings().config().getStringList(SEED_NODES);
    requireOtherSeedNode(seeds, Cluster.get(system).selfAddress(), replicas);
    if (PekkoCluster.of(system, "").provider() == PekkoCluster.Provider.QUORUM) {
      var self = Cluster.get(system).selfMember();
      var role = system.settings().config().getString("pekko-raft.placement.role");
      requireDiskOnFirstSeed(seeds, self.address(), role.isEmpty() || self.hasRole(role));
    }
  }

  /**
   * Rejects a first seed node that stores no data. Only the first seed node forms a cluster, and it
   * needs a disk to tell a restart from the first start.
   */
  static void requireDiskOnFirstSeed(List<String> seeds, Address self, boolean storesData) {
    if (!storesData
        && !seeds.isEmpty()
        && AddressFromURIString.parse(seeds.getFirst()).equals(self)) {
      throw new IllegalArgumentException(
          "This node, "
              + self
              + ", is the first seed node but stores no data, so it could form a second cluster"
              + " after a restart. On each node, begin the list with a node that has the role in"
              + " pekko-raft.placement.role: pekko.cluster.seed-nodes = [\"pekko://"
              + self.system()
              + "@STORING-HOST:PORT\", ...]");
    }
  }

  /**
   * Returns a warning if this node is its own only seed node, although its cluster has grown.
   *
   * @param known the addresses of the nodes that this node knew before its restart
   */
  public static Optional<String> warningAfterGrowth(
      List<Address> seeds, Address self, List<Address> known) {
    var others = known.stream().filter(node -> !node.equals(self)).toList();
    if (known.size() < 2 || !isOnlySeedNode(seeds, self)) {
      return Optional.empty();
    }
    return Optional.of(
        SEED_NODES
            + " names only this node, "
            + self
            + ", but its cluster has grown by "
            + others
            + ". This node therefore forms a Pekko Cluster of its own, and cannot rejoin the other"
            + " nodes while they run. Add them to the seed nodes, and restart this node.");
  }

  private static boolean isOnlySeedNode(List<Address> seeds, Address self) {
    return !seeds.isEmpty() && seeds.stream().allMatch(self::equals);
  }

  static void requireOtherSeedNode(List<String> seeds, Address self, int replicas) {
    if (isOnlySeedNode(seeds.stream().map(AddressFromURIString::parse).toList(), self)
        && replicas > 1) {
      throw new IllegalArgumentException(
          "pekko.cluster.seed-nodes names only this node, "
              + self
              + ", but "
              + replicas
              + " nodes are expected (pekko-raft.placement.replicas). After a restart, this node"
              + " would form a cluster of its own and never find the others. List the first nodes"
              + " of the cluster in pekko.cluster.seed-nodes, in the same order on each node.");
    }
  }
}
