package io.pekkoraft.internal.cluster.placement.cluster;

import java.util.List;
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
   *     {@code replicas} is greater than 1 or this node stores no data
   */
  public static void requireOtherSeedNode(ActorSystem<?> system, int replicas) {
    var seeds = system.settings().config().getStringList(SEED_NODES);
    var role = system.settings().config().getString("pekko-raft.placement.role");
    var self = Cluster.get(system).selfMember();
    requireOtherSeedNode(seeds, self.address(), replicas, role.isEmpty() || self.hasRole(role));
  }

  static void requireOtherSeedNode(
      List<String> seeds, Address self, int replicas, boolean storesData) {
    var isOnlySeedNode =
        !seeds.isEmpty() && seeds.stream().map(AddressFromURIString::parse).allMatch(self::equals);
    if (isOnlySeedNode && replicas > 1) {
      throw new IllegalArgumentException(
          "pekko.cluster.seed-nodes names only this node, "
              + self
              + ", but "
              + replicas
              + " nodes are expected (pekko-raft.placement.replicas). After a restart, this node"
              + " would form a cluster of its own and never find the others. List the first nodes"
              + " of the cluster in pekko.cluster.seed-nodes, in the same order on each node.");
    }
    if (isOnlySeedNode && !storesData) {
      throw new IllegalArgumentException(
          "pekko.cluster.seed-nodes names only this node, "
              + self
              + ", which stores no data. After a restart, this node would form a second cluster."
              + " Add a node with the role in pekko-raft.placement.role on each node: "
              + "pekko.cluster.seed-nodes += \"pekko://"
              + self.system()
              + "@HOST:PORT\"");
    }
  }
}
