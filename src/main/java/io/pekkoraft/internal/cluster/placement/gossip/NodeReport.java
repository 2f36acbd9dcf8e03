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
 * What a node tells the other nodes about itself.
 *
 * @param uid identifies the node's process, as in the transport
 * @param formats the format versions that the node supports
 * @param dataDir the node's data directory; empty if the node has none, or must not use it
 * @param open whether the directory has passed the {@link DataDirCheck}, so that its replicas run
 * @param table the node's placement table
 * @param ledGroups the groups that the node's replicas lead
 * @param presentDataDirs the addresses of the open directories that the node reaches, including its
 *     own, by directory id
 * @param membership the node's place in a Pekko Cluster
 * @param machines the machines that the application has initialized on the node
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
        machines == null ? Collections.emptySortedSet() : machines; // JSON omits an empty set.
  }

  /**
   * Identifies a placement table.
   *
   * @param expectedDataDirs the number of its data directories that are not lost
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
     * Whether the tables belong to different clusters. A table of version 0 does not count: no
     * group has stored it yet, so it can still be replaced.
     */
    public boolean isForeignTo(TableSummary other) {
      return version > 0 && other.version > 0 && !id.equals(other.id);
    }

    public boolean supersedes(TableSummary other) {
      return version > other.version && !isForeignTo(other);
    }

    /**
     * Orders two first tables, which exist if a node fails right after it has created one. See
     * {@link NodeDirectory#isFoundingBlocked}.
     */
    public boolean outranks(TableSummary other) {
      return version == 0 && other.version == 0 && id.compareTo(other.id) > 0;
    }
  }

  /**
   * @param self the node's uid in Pekko Cluster
   * @param members the uids of the members that the node knows; empty until it has joined
   */
  public record ClusterMembership(long self, SortedSet<Long> members) {}

  /**
   * Describes a node to operators.
   *
   * @param version of this library
   */
  public record Label(String name, Optional<String> version, Optional<String> appVersion) {}

  /** Whether this node counts {@code other} as a member of its Pekko Cluster. */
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

  /** The node's data directory, if it is open. */
  public Optional<DataDir> openDataDir() {
    return dataDir.filter(known -> open);
  }
}
