package io.pekkoraft.internal.cluster.placement.cluster;

import io.pekkoraft.internal.cluster.placement.cluster.PekkoCluster.ClusterMember;
import io.pekkoraft.internal.cluster.placement.gossip.NodeDirectory;
import io.pekkoraft.internal.cluster.placement.gossip.NodeReport.TableSummary;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDir;
import java.util.List;
import org.apache.pekko.actor.Address;

/**
 * Decides when a new cluster gets its first placement table. This is the only step for which the
 * replicas wait for Pekko Cluster, which chooses the one node that creates the table.
 *
 * @param replicas the number of replicas of each group
 */
public record FirstTable(NodeDirectory directory, List<ClusterMember> members, int replicas) {
  /** The data directories of the members that are up, the oldest first. */
  public List<DataDir> dataDirs() {
    return members.stream()
        .filter(ClusterMember::isUp)
        .flatMap(member -> directory.nodeAt(member.address()).stream())
        .flatMap(node -> node.dataDir().stream())
        .toList();
  }

  private List<Address> silentMembers() {
    return members.stream()
        .filter(member -> member.isReachable() && member.mayHaveDataDir())
        .map(ClusterMember::address)
        .filter(address -> directory.nodeAt(address).isEmpty())
        .toList();
  }

  /**
   * Whether this node creates the table now: it is the oldest with a data directory, and no
   * directory has a table.
   */
  public boolean isDue() {
    var dataDirs = dataDirs();
    return dataDirs.size() >= replicas
        && dataDirs.stream().map(DataDir::id).distinct().count() == dataDirs.size()
        && directory.self().hasDataDir(dataDirs.get(0).id())
        && silentMembers().isEmpty()
        && directory.others().stream()
            .allMatch(node -> node.dataDir().isEmpty() || node.table().equals(TableSummary.NONE));
  }

  /** The newest format version that all nodes support. */
  public int formatVersion() {
    return directory.others().stream()
        .mapToInt(node -> node.formats().newest())
        .reduce(directory.self().formats().newest(), Math::min);
  }

  /** Describes what the first table waits for. */
  public String describeWait() {
    var silent = silentMembers();
    return "This node knows no placement yet. If the cluster has none, it is created when "
        + replicas
        + " nodes with a data directory are present (pekko-raft.placement.replicas), and all"
        + " members have answered. Nodes with a data directory so far: "
        + dataDirs().stream().map(DataDir::node).toList()
        + (silent.isEmpty() ? "" : ". Nodes that have not answered yet: " + silent)
        + ".";
  }
}
