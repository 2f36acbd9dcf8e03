package io.pekkoraft.internal.cluster.placement.cluster;

import io.pekkoraft.internal.cluster.placement.gossip.NodeReport;
import io.pekkoraft.internal.cluster.placement.plan.Eviction.Reason;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.cluster.placement.plan.PlacementRules;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import java.util.List;
import java.util.stream.Stream;

/**
 * Pure rules by which the placement group decides which Pekko Cluster is the only one. They apply
 * unless the application has the downing provider of another library.
 *
 * <p>The table records the members. If none of them is reachable, one entry evicts them all and
 * records a founder. Once a quorum of the voters has that entry, no former member can renew its
 * member lease, so the founder only has to wait until the last lease has expired.
 */
record FoundingRules(ClusterRules rules) {
  private PlacementTable table() {
    return rules.table();
  }

  private NodeReport self() {
    return rules.directory().self();
  }

  /** Whether the table records this node, although no reachable node has joined a cluster. */
  boolean isFounder() {
    return table().members().contains(self().incarnation()) && rules.mainCluster().isEmpty();
  }

  /**
   * Whether this node reaches a quorum of the placement group's voters that has at least this
   * version of the table.
   */
  boolean hasQuorumWith(long version) {
    var informed =
        rules.directory().present().values().stream()
            .filter(node -> node.table().version() >= version)
            .flatMap(node -> node.dataDir().stream())
            .toList();
    return table()
        .hasQuorumOn(PlacementTable.GROUP, PlacementRules.dataDirNumbers(table(), informed));
  }

  /** Whether this node reaches a quorum, but neither the recorded cluster nor its founder. */
  boolean isClusterMissing() {
    return hasQuorumWith(1)
        && !rules.isRecorded(rules.mainCluster())
        && rules.nodes().map(NodeReport::incarnation).noneMatch(table().members()::contains);
  }

  /** Those of these members that may still run, because no other incarnation has their address. */
  List<NodeIncarnation> notRestarted(List<NodeIncarnation> members) {
    return members.stream()
        .filter(
            member ->
                rules
                    .directory()
                    .nodeAt(member.parsedAddress())
                    .filter(node -> !node.incarnation().equals(member))
                    .isEmpty())
        .toList();
  }

  /**
   * The nodes that may still hold a member lease of a replaced cluster: the addresses of its
   * members that have not restarted, and of the absent data directories, whose nodes may have
   * joined too late to be recorded. A restored directory has only the name of its node.
   */
  List<String> possibleLeaseHolders() {
    var present = rules.directory().present();
    var absent =
        table().expectedDataDirIds().stream()
            .filter(id -> !present.containsKey(id))
            .map(id -> table().dataDirWithId(id).orElseThrow())
            .map(dataDir -> dataDir.address().isEmpty() ? dataDir.node() : dataDir.address());
    return Stream.concat(
            notRestarted(table().replacedMembers()).stream().map(NodeIncarnation::address), absent)
        .distinct()
        .toList();
  }

  /**
   * Whether a later founder would count this node among the {@link #possibleLeaseHolders}. Until
   * then, the node could outlive its cluster unnoticed, so it must not use the event store.
   */
  boolean isKnownToFounders() {
    return table().members().contains(self().incarnation())
        || self()
            .dataDir()
            .filter(own -> table().expectedDataDirIds().contains(own.id()))
            .isPresent();
  }

  /**
   * Replaces a missing cluster by the one that a first seed node or Cluster Bootstrap has founded,
   * or else makes this node the founder.
   */
  PlacementTable withNewCluster(boolean mayFound, long timeMillis) {
    var members = incarnations(rules.mainCluster());
    if (members.isEmpty() && !mayFound) {
      return table();
    }
    var next = evicting(table().members(), Reason.CLUSTER_REPLACED, timeMillis);
    return members.isEmpty() ? next.withFounder(self().incarnation()) : next.withMembers(members);
  }

  /** Updates the members of the recorded cluster, and evicts those of any other. */
  PlacementTable withCurrentMembers(long timeMillis) {
    var main = rules.mainCluster();
    if (!rules.isRecorded(main)) {
      return table();
    }
    var staying =
        table().members().stream().filter(member -> ClusterRules.hasMember(main, member.uid()));
    return evicting(incarnations(rules.secondCluster()), Reason.SECOND_CLUSTER, timeMillis)
        .withMembers(Stream.concat(staying, incarnations(main).stream()).toList());
  }

  private PlacementTable evicting(List<NodeIncarnation> nodes, Reason reason, long timeMillis) {
    var next = table();
    for (var node : nodes) {
      next = next.withEviction(node, reason, timeMillis);
    }
    return next;
  }

  private static List<NodeIncarnation> incarnations(List<NodeReport> nodes) {
    return nodes.stream().map(NodeReport::incarnation).toList();
  }
}
