package io.pekkoraft.internal.cluster.placement.cluster;

import io.pekkoraft.internal.cluster.placement.cluster.PekkoCluster.Provider;
import io.pekkoraft.internal.cluster.placement.gossip.NodeDirectory;
import io.pekkoraft.internal.cluster.placement.gossip.NodeReport;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import java.util.Optional;

/**
 * Explains problems with this node's membership in the Pekko Cluster, for example that the node has
 * not joined, or that a second cluster exists. The messages are used in the log and in the health
 * checks.
 *
 * @param directory the latest reports in which this node and the reachable nodes describe
 *     themselves
 */
public record MembershipDiagnosis(
    PekkoCluster cluster, NodeDirectory directory, PlacementTable table) {
  private ClusterRules rules() {
    return new ClusterRules(directory, table, cluster.seedNodes());
  }

  /**
   * Returns the reason why this node's membership keeps the application from serving requests, or
   * empty if there is no such reason. The node must be a member with the status Up, must not be in
   * a second Pekko Cluster (see {@link ClusterRules#secondCluster}), and must not have been evicted
   * (ordered to leave the cluster).
   */
  public Optional<String> readinessProblem() {
    var self = directory.self();
    var eviction = table.evictionOf(self.incarnation());
    if (eviction.isPresent()) {
      return Optional.of(
          "This node was evicted because "
              + eviction.get().reason().description()
              + ". Restart it.");
    }
    if (!self.hasJoined() || rules().secondCluster().contains(self)) {
      return warning();
    }
    return cluster.members().stream()
            .anyMatch(member -> member.uid() == self.membership().self() && member.isUp())
        ? Optional.empty()
        : Optional.of(
            "This node is not up in the Pekko Cluster: it is joining or leaving. If this lasts,"
                + " start or down the unreachable members.");
  }

  /**
   * Returns a warning if this node has not joined a Pekko Cluster, or if the nodes appear to be in
   * more than one cluster.
   */
  Optional<String> warning() {
    if (!directory.self().hasJoined()) {
      return Optional.of(
          "This node has not joined the Pekko Cluster. Its replicas do not need cluster membership,"
              + " but Cluster Sharding and singletons do. "
              + joinAdvice());
    }
    return Optional.of(rules().strays().stream().map(NodeReport::address).toList())
        .filter(strays -> !strays.isEmpty())
        .map(strays ->
            "The nodes "
                + strays
                + " are in a second Pekko Cluster. Replicas are not affected, but singletons"
                + " and shards may run twice. Restart these nodes.");
  }

  private String joinAdvice() {
    if (!rules().mainCluster().isEmpty()) {
      return "A restarted node rejoins only while all other members are reachable: start or down"
          + " the unreachable members.";
    }
    return cluster.mayFound()
        ? "A new cluster is formed when the group "
            + PlacementTable.GROUP
            + " has a quorum, and any leases of the former members have expired."
        : seedAdvice(cluster);
  }

  static String seedAdvice(PekkoCluster cluster) {
    if (cluster.usesBootstrap()) {
      return "Check that Cluster Bootstrap is started, and check its settings new-cluster-enabled"
          + " and required-contact-point-nr. The contact points must include a node that"
          + " stores data.";
    }
    return cluster.seedNodes().isEmpty()
        ? "Set pekko.cluster.seed-nodes, use Cluster Bootstrap, or join in the application's code."
        : "Check pekko.cluster.seed-nodes; forming a new cluster needs "
            + (cluster.provider() == Provider.QUORUM ? "all seed nodes." : "the first seed node.");
  }
}
