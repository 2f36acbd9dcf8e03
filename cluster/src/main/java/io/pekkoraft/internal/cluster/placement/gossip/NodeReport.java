package io.pekkoraft.internal.cluster.placement.gossip;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDir;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import org.apache.pekko.actor.Address;

/**
 * The description of itself that each node sends to the other nodes with {@link NodeGossip}. From
 * these reports, a node learns where the data directories (in which nodes store their replicas)
 * are, which node leads each Raft group, and which Pekko Cluster the other nodes have joined.
 *
 * @param uid the uid by which the library's transport identifies the node's process
 * @param formats the versions of the library's disk and network formats that the node supports
 * @param dataDir the node's data directory. Empty if the node has no directory or must not use it,
 *     for example because the directory belongs to another cluster
 * @param open true if the data directory has passed the {@link DataDirCheck}, so that its replicas
 *     may run
 * @param table the id and version of the node's copy of the placement table, which records the
 *     nodes that hold the replicas of each group
 * @param ledGroups the groups whose leader runs on the node
 * @param presentDataDirs the node addresses of the open data directories that the node can reach,
 *     including its own directory, by directory id. Another node counts only if its placement table
 *     has the same id
 * @param membership the node's view of its Pekko Cluster
 * @param machines the names of the state machines that the application has initialized on the node
 */
public record NodeReport(
    Address address,
    long uid,
    FormatVersions formats,
    Optional<DataDir> dataDir,
    boolean open,
    TableSummary table,
    SortedSet<String> ledGroups,
    SortedMap<String, Address> presentDataDirs,
    ClusterMembership membership,
    Label label,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) SortedSet<String> machines) {
  public NodeReport {
    machines =
        // The JSON omits an empty set, so the field is null after deserialization.
        machines == null ? Collections.emptySortedSet() : machines;
  }

  /**
   * Identifies a placement table and its version, so that nodes can compare their tables without
   * sending them.
   *
   * @param id the id that all versions of one cluster's table have in common
   * @param expectedDataDirs the number of data directories in the table that are not marked as lost
   *     (no longer expected to return)
   */
  public record TableSummary(String id, long version, int expectedDataDirs) {
    public static final TableSummary NONE = new TableSummary("", -1, 0);

    public static TableSummary of(PlacementTable table) {
      return new TableSummary(table.id(), table.version(), table.expectedDataDirIds().size());
    }

    public boolean hasSameId(TableSummary other) {
      return !equals(NONE) && id.equals(other.id);
    }

    /**
     * Returns true if the two tables belong to different clusters. A table of version 0 is never
     * foreign, because no placement group (the Raft group that stores the table) has committed it
     * yet, so it can still be replaced.
     */
    public boolean isForeignTo(TableSummary other) {
      return version > 0 && other.version > 0 && !id.equals(other.id);
    }

    public boolean supersedes(TableSummary other) {
      return version > other.version && !isForeignTo(other);
    }

    /**
     * Returns true if both tables are uncommitted first tables (version 0), and this table has the
     * greater id. A new cluster can have two first tables if a node fails right after it has
     * created one, and another node then creates a second. If the two tables prevent the placement
     * group from starting, the table with the greater id wins; see {@link
     * NodeDirectory#isFoundingBlocked}.
     */
    public boolean outranks(TableSummary other) {
      return version == 0 && other.version == 0 && id.compareTo(other.id) > 0;
    }
  }

  /**
   * A node's view of the Pekko Cluster to which it belongs.
   *
   * @param self the node's own uid in Pekko Cluster
   * @param members the uids of the cluster members that the node sees. The set is empty until the
   *     node has joined
   */
  public record ClusterMembership(long self, SortedSet<Long> members) {}

  /**
   * The information about a node that is shown to operators.
   *
   * @param version the release of this library that the node runs
   * @param appVersion the node's {@code pekko.cluster.app-version}, if it is set
   */
  public record Label(String name, Optional<String> version, Optional<String> appVersion) {}

  /**
   * Returns true if the node that sent this report lists {@code other} as a member of its Pekko
   * Cluster.
   */
  public boolean hasMember(NodeReport other) {
    return membership.members().contains(other.membership.self());
  }

  public NodeIncarnation incarnation() {
    return NodeIncarnation.of(address, membership.self());
  }

  public boolean hasJoined() {
    return hasMember(this);
  }

  public boolean hasDataDir(String id) {
    return dataDir.filter(known -> known.id().equals(id)).isPresent();
  }

  /**
   * Returns the node's data directory if the directory has passed the {@link DataDirCheck}, and
   * otherwise empty.
   */
  public Optional<DataDir> openDataDir() {
    return dataDir.filter(known -> open);
  }
}
