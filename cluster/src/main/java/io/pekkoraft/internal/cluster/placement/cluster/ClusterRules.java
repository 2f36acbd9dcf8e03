package io.pekkoraft.internal.cluster.placement.cluster;

import io.pekkoraft.internal.cluster.placement.gossip.NodeDirectory;
import io.pekkoraft.internal.cluster.placement.gossip.NodeReport;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;

/**
 * Determines which Pekko Clusters exist among the nodes that share a placement table, and which of
 * these clusters is the main one. Normally all nodes are in one cluster. The input is the reports
 * that the nodes gossip, in which each node lists the members of its cluster. The methods have no
 * side effects.
 *
 * <p>The placement table records which nodes hold the replicas of each Raft group. It also records
 * the members of the Pekko Cluster, and the nodes that have been evicted (ordered to leave the
 * cluster).
 *
 * @param directory the latest reports of this node and of the nodes that it can reach
 * @param seeds the configured seed nodes
 */
record ClusterRules(NodeDirectory directory, PlacementTable table, List<Address> seeds) {
  private static final Comparator<NodeReport> BY_ADDRESS =
      Comparator.comparing(NodeReport::address, Address.addressOrdering());
  private static final Comparator<NodeReport> DATA_DIRS_FIRST =
      Comparator.comparing(NodeReport::open).reversed().thenComparing(BY_ADDRESS);

  /**
   * Returns the reports of this node and of the reachable nodes that share its placement table,
   * except for evicted nodes.
   */
  Stream<NodeReport> nodes() {
    return directory.sharingTable().stream()
        .filter(node -> table.evictionOf(node.incarnation()).isEmpty());
  }

  private Stream<NodeReport> joined() {
    return nodes().filter(NodeReport::hasJoined);
  }

  /**
   * Returns the reports of the nodes that list the given node as a member of their Pekko Cluster.
   */
  private List<NodeReport> clusterOf(NodeReport node) {
    return joined().filter(other -> other.hasMember(node)).toList();
  }

  /**
   * Returns the nodes of the main cluster, which is the Pekko Cluster to which all nodes should
   * belong. The list is empty if no node has joined a cluster.
   *
   * <p>The main cluster is chosen by these criteria, in this order:
   *
   * <ol>
   *   <li>The placement table records one of the cluster's members.
   *   <li>The cluster has a seed node. This matters because restarted nodes join through the seed
   *       nodes.
   *   <li>The cluster has the most nodes with a data directory in which replicas may run ({@link
   *       NodeReport#open}). Nodes without a data directory are not counted, because they do not
   *       necessarily exchange reports with each other, so that different nodes could arrive at
   *       different counts.
   *   <li>The cluster has the lowest address among those counted nodes, or among all nodes if none
   *       was counted.
   *   <li>The cluster has the most nodes in total.
   * </ol>
   */
  List<NodeReport> mainCluster() {
    return joined()
        .map(this::clusterOf)
        .max(
            Comparator.comparing(this::isRecorded)
                .thenComparing(this::hasSeed)
                .thenComparingLong(nodes -> nodes.stream().filter(NodeReport::open).count())
                .thenComparing(
                    nodes -> Collections.min(nodes, DATA_DIRS_FIRST), DATA_DIRS_FIRST.reversed())
                .thenComparingInt(List::size))
        .orElse(List.of());
  }

  /**
   * Returns true if the placement table records at least one member of the given cluster. One
   * member is sufficient to identify the cluster, because an incarnation (one run of a node) never
   * joins more than one cluster.
   */
  boolean isRecorded(List<NodeReport> cluster) {
    return table.members().stream().anyMatch(member -> hasMember(cluster, member.uid()));
  }

  static boolean hasMember(List<NodeReport> cluster, long uid) {
    return cluster.stream().anyMatch(node -> node.membership().members().contains(uid));
  }

  /**
   * Returns the {@link #strays} whose cluster has no member in common with the main cluster. A
   * delayed report can make a node look like a stray, but cannot explain disjoint member lists, so
   * these nodes really are in a second cluster.
   */
  List<NodeReport> secondCluster() {
    var main = mainCluster();
    return strays().stream()
        .filter(node -> node.membership().members().stream().noneMatch(uid -> hasMember(main, uid)))
        .toList();
  }

  private boolean hasSeed(List<NodeReport> nodes) {
    return nodes.stream().map(NodeReport::address).anyMatch(seeds::contains);
  }

  /**
   * Returns the nodes that have joined a Pekko Cluster, but that no node of the main cluster lists
   * as a member. Pekko cannot merge clusters, so a node in another cluster has to restart before it
   * can join the main cluster.
   */
  List<NodeReport> strays() {
    var main = mainCluster();
    return joined()
        .filter(node -> main.stream().noneMatch(member -> member.hasMember(node)))
        .sorted(BY_ADDRESS)
        .toList();
  }
}
