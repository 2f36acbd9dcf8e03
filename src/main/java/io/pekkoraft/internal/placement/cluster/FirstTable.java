package io.pekkoraft.internal.placement.cluster;

import io.pekkoraft.internal.placement.cluster.PekkoCluster.ClusterMember;
import io.pekkoraft.internal.placement.gossip.NodeDirectory;
import io.pekkoraft.internal.placement.gossip.NodeReport.TableSummary;
import io.pekkoraft.internal.placement.plan.PlacementTable.Store;
import java.util.List;
import org.apache.pekko.actor.Address;

/**
 * Decides when a new cluster gets its first placement table. This is the only step for which the
 * replicas wait for Pekko Cluster, which chooses the one node that creates the table.
 *
 * @param replicas the number of replicas of each group
 */
public record FirstTable(NodeDirectory directory, List<ClusterMember> members, int replicas) {
  /** The stores of the members that are up, the oldest first. */
  public List<Store> stores() {
    return members.stream()
        .filter(ClusterMember::isUp)
        .flatMap(member -> directory.nodeAt(member.address()).stream())
        .flatMap(node -> node.store().stream())
        .toList();
  }

  private List<Address> silentMembers() {
    return members.stream()
        .filter(member -> member.isReachable() && member.mayHaveStore())
        .map(ClusterMember::address)
        .filter(address -> directory.nodeAt(address).isEmpty())
        .toList();
  }

  /**
   * Whether this node creates the table now: it is the oldest with a store, and no store has a
   * table.
   */
  public boolean isDue() {
    var stores = stores();
    return stores.size() >= replicas
        && stores.stream().map(Store::id).distinct().count() == stores.size()
        && directory.self().hasStore(stores.get(0).id())
        && silentMembers().isEmpty()
        && directory.others().stream()
            .allMatch(node -> node.store().isEmpty() || node.table().equals(TableSummary.NONE));
  }

  /** Describes what the first table waits for. */
  public String describeWait() {
    var silent = silentMembers();
    return "Entities start for the first time when "
        + replicas
        + " nodes with a store are present (pekko-raft.sharding.replicas), and all nodes have"
        + " called RaftSharding.init. Nodes with a store so far: "
        + stores().stream().map(Store::node).toList()
        + (silent.isEmpty() ? "" : ". Nodes that have not answered yet: " + silent)
        + ".";
  }
}
