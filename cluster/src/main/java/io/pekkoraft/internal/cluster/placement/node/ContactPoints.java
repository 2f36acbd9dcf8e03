package io.pekkoraft.internal.cluster.placement.node;

import io.pekkoraft.internal.cluster.placement.cluster.PekkoCluster.ClusterMember;
import io.pekkoraft.internal.cluster.placement.gossip.NodeDirectory;
import io.pekkoraft.internal.cluster.placement.gossip.NodeReport;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.apache.pekko.actor.Address;

/**
 * Computes addresses to which a node sends its gossip, in order to find the other nodes and
 * exchange a {@link NodeReport} with each of them.
 */
final class ContactPoints {
  private ContactPoints() {}

  /**
   * Returns the addresses to contact. Because nodes report which data directories they can reach,
   * one known address is enough to find all nodes that have a data directory (the storage for
   * replicas). The result contains:
   *
   * <ul>
   *   <li>the addresses that the placement table (the replicated list of the data directories and
   *       their replicas) records for data directories that are unreachable or not open (not
   *       allowed to run their replicas), and for this node's own directory,
   *   <li>the addresses of the members of the Pekko Cluster that have the role {@code
   *       pekko-raft.placement.role}, or of all members if no such role is configured,
   *   <li>the addresses of the nodes whose reports are in {@code known}, and
   *   <li>the addresses of the data directories that are listed as reachable in the report of this
   *       node, or of a reachable node that has any version of the same placement table.
   * </ul>
   *
   * @param known the last reports of the other nodes
   */
  static SortedSet<Address> of(
      NodeDirectory directory,
      List<NodeReport> known,
      Optional<PlacementTable> table,
      List<ClusterMember> members) {
    // Collect into a hash set and sort afterwards, because most addresses are duplicates.
    var contacts = new HashSet<Address>();
    var present = directory.present();
    table.stream()
        .flatMap(current -> current.dataDirs().values().stream())
        .filter(dataDir ->
            !present.containsKey(dataDir.id()) || directory.self().hasDataDir(dataDir.id()))
        .forEach(dataDir -> dataDir.lastAddress().ifPresent(contacts::add));
    members.stream()
        .filter(ClusterMember::mayHaveDataDir)
        .forEach(member -> contacts.add(member.address()));
    known.forEach(node -> contacts.add(node.address()));
    directory.sharingTable().forEach(node -> contacts.addAll(node.presentDataDirs().values()));
    var sorted = new TreeSet<>(Address.addressOrdering());
    sorted.addAll(contacts);
    return sorted;
  }
}
