package io.pekkoraft.internal.cluster.placement.cluster;

import io.pekkoraft.internal.cluster.placement.cluster.PekkoCluster.ClusterMember;
import io.pekkoraft.internal.cluster.placement.gossip.NodeDirectory;
import io.pekkoraft.internal.cluster.placement.gossip.NodeReport.TableSummary;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDir;
import java.util.List;
import org.apache.pekko.actor.Address;

/**
 * Decides when a new cluster creates its first placement table, which assigns the replicas of Raft
 * groups to data directories (the storage of one node each). A single node must create the table:
 * the oldest reachable member of the Pekko Cluster that has the status Up and a data directory.
 *
 * @param directory the list of nodes (not a data directory). It holds the latest reports in which
 *     this node and the reachable nodes describe themselves
 * @param members the members of the Pekko Cluster, oldest first
 * @param replicas the number of replicas that a group normally has
 */
public record FirstTable(NodeDirectory directory, List<ClusterMember> members, int replicas) {
  /**
   * Returns the data directories that the reachable members with the status Up have reported,
   * starting with the directory of the oldest member.
   */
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
   * Returns true if this node should create the first table now. There must be at least {@code
   * replicas} {@link #dataDirs}, all with distinct ids, and the first of them must be this node's
   * own directory. In addition, every reachable member that may have a directory must have sent a
   * report, and no other reachable node with a directory may have a table already.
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

  /**
   * Returns the newest format version (the version of the formats in which the nodes store and send
   * data) that this node and all reachable nodes support. The first table makes the new cluster use
   * this version.
   */
  public int formatVersion() {
    return directory.others().stream()
        .mapToInt(node -> node.formats().newest())
        .reduce(directory.self().formats().newest(), Math::min);
  }

  /**
   * Returns a message for the operator that explains why the first table has not been created yet.
   */
  public String describeWait() {
    var silent = silentMembers();
    return "This node knows no placement table yet (the record of which nodes hold the replicas)."
        + " If the cluster has none, the table is created when "
        + replicas
        + " nodes with a data directory are present (pekko-raft.placement.replicas), and all"
        + " members have answered. Nodes with a data directory so far: "
        + dataDirs().stream().map(DataDir::node).toList()
        + (silent.isEmpty() ? "" : ". Nodes that have not answered yet: " + silent)
        + ".";
  }
}
