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

/** Lists the addresses at which a node looks for other nodes. */
final class ContactPoints {
  private ContactPoints() {}

  /**
   * The saved addresses of the missing data directories, the members of the Pekko Cluster that may
   * have a directory, the nodes that have reported, and the directories that they reach. So one
   * known address is enough to find all nodes.
   *
   * @param known the last reports of the other nodes
   */
  static SortedSet<Address> of(
      NodeDirectory directory,
      List<NodeReport> known,
      Optional<PlacementTable> table,
      List<ClusterMember> members) {
    var contacts = new HashSet<Address>(); // Each node names all others, so most are repeated.
    var present = directory.present();
    table.stream()
        .flatMap(current -> current.dataDirs().values().stream())
        .filter(
            dataDir ->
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
