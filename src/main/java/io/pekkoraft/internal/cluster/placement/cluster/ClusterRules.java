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
 * Sorts the nodes of a placement table into Pekko Clusters, from their reports. Pure.
 *
 * @param seeds the configured seed nodes
 */
record ClusterRules(NodeDirectory directory, PlacementTable table, List<Address> seeds) {
  private static final Comparator<NodeReport> BY_ADDRESS =
      Comparator.comparing(NodeReport::address, Address.addressOrdering());
  private static final Comparator<NodeReport> DATA_DIRS_FIRST =
      Comparator.comparing(NodeReport::open).reversed().thenComparing(BY_ADDRESS);

  /** The nodes that this node reaches, including itself, without the evicted ones. */
  Stream<NodeReport> nodes() {
    return directory.sharingTable().stream()
        .filter(node -> table.evictionOf(node.incarnation()).isEmpty());
  }

  private Stream<NodeReport> joined() {
    return nodes().filter(NodeReport::hasJoined);
  }

  /** The nodes that count a node as a member of their cluster. */
  private List<NodeReport> clusterOf(NodeReport node) {
    return joined().filter(other -> other.hasMember(node)).toList();
  }

  /**
   * The nodes of the cluster that all should be in: the one that the table records, or else the
   * largest one with a seed node, because restarted nodes join through the seed nodes. Data
   * directories count first, because nodes without one need not reach each other. Empty if no node
   * has joined a cluster.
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
   * Whether the table records a member of this cluster. An incarnation joins only one cluster in
   * its life.
   */
  boolean isRecorded(List<NodeReport> cluster) {
    return table.members().stream().anyMatch(member -> hasMember(cluster, member.uid()));
  }

  static boolean hasMember(List<NodeReport> cluster, long uid) {
    return cluster.stream().anyMatch(node -> node.membership().members().contains(uid));
  }

  /**
   * The {@link #strays} whose cluster shares no member with the main one. A late report can't
   * explain that.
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

  /** The nodes in other clusters than the main one. Pekko can't merge clusters. */
  List<NodeReport> strays() {
    var main = mainCluster();
    return joined()
        .filter(node -> main.stream().noneMatch(member -> member.hasMember(node)))
        .sorted(BY_ADDRESS)
        .toList();
  }
}
