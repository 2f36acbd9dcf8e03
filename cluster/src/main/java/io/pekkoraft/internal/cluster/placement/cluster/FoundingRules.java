package io.pekkoraft.internal.cluster.placement.cluster;

import io.pekkoraft.internal.cluster.placement.gossip.NodeReport;
import io.pekkoraft.internal.cluster.placement.plan.Eviction.Reason;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.cluster.placement.plan.PlacementRules;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The rules by which the placement group ensures that only one Pekko Cluster exists. The placement
 * group is the Raft group that stores the placement table. That table records the data directory of
 * each node that stores data, and the replicas that each directory holds. The methods have no side
 * effects, and {@link ClusterFounder} acts on their results. The rules do not apply if the
 * application uses the downing provider of another library.
 *
 * <p>The table also records the members of the cluster. Each member holds a <em>member lease</em>,
 * which it must renew with a quorum of the placement group's voters. A member stops when its lease
 * expires.
 *
 * <p>If no recorded member is reachable, for example after a restart of all nodes, the cluster is
 * <em>replaced</em>. A single log entry evicts all members (orders them to leave the cluster) and
 * records one node as the only member. This <em>founding member</em> may form the next cluster.
 * Once a quorum of the voters has that entry, no former member can renew its lease. The founding
 * member therefore only has to wait until the last lease has expired.
 */
record FoundingRules(ClusterRules rules) {
  private PlacementTable table() {
    return rules.table();
  }

  private NodeReport self() {
    return rules.directory().self();
  }

  /**
   * Returns true if this node is the founding member of the next cluster: the table records this
   * node as a member, although no reachable node has joined a cluster. Evicted nodes and nodes that
   * do not share this node's table do not count.
   */
  boolean isFounder() {
    return table().members().contains(self().incarnation()) && rules.mainCluster().isEmpty();
  }

  /**
   * Returns true if a quorum of the placement group's voters is reachable from this node, has
   * opened its data directories, and has at least the given version of the table.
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

  /**
   * Returns true if this node can reach a quorum of the placement group, but neither the cluster
   * that the table records nor a recorded founding member. A voter counts toward that quorum only
   * if it has a stored table, that is, a table of version 1 or later.
   */
  boolean isClusterMissing() {
    return hasQuorumWith(1)
        && !rules.isRecorded(rules.mainCluster())
        && rules.nodes().map(NodeReport::incarnation).noneMatch(table().members()::contains);
  }

  /**
   * Returns those of the given members at whose address no different incarnation (another run of a
   * node) is reachable.
   */
  List<NodeIncarnation> notRestarted(List<NodeIncarnation> members) {
    return members.stream().filter(member -> successorOf(member).isEmpty()).toList();
  }

  /**
   * Returns the addresses of the nodes that may still hold a member lease of a replaced cluster.
   * There are two kinds of such nodes:
   *
   * <ul>
   *   <li>The former members that are not known to have stopped (see {@link #hasStopped}).
   *   <li>The nodes whose data directories are recorded in the table, but are absent (unreachable
   *       or not open). Such a node may have joined the former cluster too late to be recorded as a
   *       member. A directory that the table marks as lost (no longer expected to return) does not
   *       count.
   * </ul>
   *
   * A directory that was restored from a backup may have no address yet. The result then contains
   * the name of its node instead.
   */
  List<String> possibleLeaseHolders(boolean trustsAddresses) {
    var present = rules.directory().present();
    var absent =
        table().expectedDataDirIds().stream()
            .filter(id -> !present.containsKey(id))
            .map(id -> table().dataDirWithId(id).orElseThrow())
            .map(dataDir -> dataDir.address().isEmpty() ? dataDir.node() : dataDir.address());
    var former =
        table().replacedMembers().stream()
            .filter(member -> !hasStopped(member, trustsAddresses))
            .map(NodeIncarnation::address);
    return Stream.concat(former, absent).distinct().toList();
  }

  /**
   * Returns true if another run of a node has taken the member's address and has opened a recorded
   * data directory, whose lock the member would hold if it were running. The address alone is no
   * proof: a new pod can get the host name of a pod that is cut off but still runs.
   */
  private boolean hasStopped(NodeIncarnation member, boolean trustsAddresses) {
    return successorOf(member)
        .filter(node -> trustsAddresses || hasRecordedDataDir(node))
        .isPresent();
  }

  private Optional<NodeReport> successorOf(NodeIncarnation member) {
    return rules
        .directory()
        .nodeAt(member.parsedAddress())
        .filter(node -> !node.incarnation().equals(member));
  }

  private boolean hasRecordedDataDir(NodeReport node) {
    return node.dataDir()
        .filter(own -> table().expectedDataDirIds().contains(own.id()))
        .isPresent();
  }

  /**
   * Returns true if the founding member of a later cluster would count this node among the {@link
   * #possibleLeaseHolders}, because the table records either this node or its data directory. A
   * directory that is marked as lost does not count.
   *
   * <p>Until the result is true, this node could keep running unnoticed after its cluster has been
   * replaced. It must then not use the event store (this library's storage for Pekko Persistence),
   * because an entity could run in both clusters.
   */
  boolean isKnownToFounders() {
    return table().members().contains(self().incarnation()) || hasRecordedDataDir(self());
  }

  /**
   * Returns a table that evicts the members of the missing cluster and records a replacement. If
   * another cluster is already reachable, for example because a first seed node or Cluster
   * Bootstrap has formed it, the table records that cluster. Otherwise it records this node as the
   * founding member, or is returned unchanged if {@code mayFound} is false.
   */
  PlacementTable withNewCluster(boolean mayFound, long timeMillis) {
    var members = incarnations(rules.mainCluster());
    if (members.isEmpty() && !mayFound) {
      return table();
    }
    var next = evicting(table().members(), Reason.CLUSTER_REPLACED, timeMillis);
    return members.isEmpty() ? next.withFounder(self().incarnation()) : next.withMembers(members);
  }

  /**
   * Returns a table that updates the members of the recorded cluster, and evicts the reachable
   * members of any second cluster. The table is returned unchanged if the recorded cluster is not
   * reachable.
   */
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
