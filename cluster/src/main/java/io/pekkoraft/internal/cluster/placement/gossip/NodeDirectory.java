package io.pekkoraft.internal.cluster.placement.gossip;

import io.pekkoraft.internal.cluster.placement.plan.MachineHosts;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;

/**
 * An immutable view of the nodes that this node can currently reach, each represented by its latest
 * {@link NodeReport}. The placement layer, which decides which nodes hold the replicas of each Raft
 * group, bases its decisions on this view. It records the decisions in the placement table, which a
 * Raft group called the placement group stores.
 *
 * <p>A data directory (the storage of one node) is <em>present</em> if a node in this view shares
 * this node's placement table and reports the directory as open, which means that its replicas may
 * run.
 *
 * @param self the report of this node
 * @param others the reports of the other reachable nodes, including nodes that have a different
 *     placement table or no table
 */
public record NodeDirectory(NodeReport self, List<NodeReport> others) {
  /**
   * Returns the report of this node, followed by the reports of the nodes that have any version of
   * the same placement table.
   */
  public List<NodeReport> sharingTable() {
    return Stream.concat(
            Stream.of(self), others.stream().filter(other -> other.table().hasSameId(self.table())))
        .toList();
  }

  /**
   * Returns the report of the node of each present (reachable and open) data directory, by
   * directory id.
   */
  public SortedMap<String, NodeReport> present() {
    var nodes = new TreeMap<String, NodeReport>();
    sharingTable()
        .forEach(
            node -> node.openDataDir().ifPresent(dataDir -> nodes.putIfAbsent(dataDir.id(), node)));
    return nodes;
  }

  /**
   * Returns true if every data directory in the table is either present (reachable and open) or
   * marked as lost. A directory is marked as lost when it is no longer expected to return.
   */
  public boolean areAllPresent(PlacementTable table) {
    return present().keySet().containsAll(table.expectedDataDirIds());
  }

  /**
   * Returns true if the reports show that this node's table is a first table that can never be
   * committed. A <em>first table</em> (version 0) is the table that a node creates for a new
   * cluster, before the placement group exists. That group bootstraps only when all its founding
   * members, which the table names, take part. The table is blocked if one of these members has a
   * first table with a greater id (see {@link NodeReport.TableSummary#outranks}), for two reasons:
   *
   * <ul>
   *   <li>The member will not switch to this node's table, because a node with a data directory
   *       never replaces its first table with a first table that has a lower id.
   *   <li>The member may have had this node's table earlier, but the group cannot have bootstrapped
   *       at that time. A node with a data directory gives up its first table for another first
   *       table only when this method returns true. So the table was already blocked when the
   *       member gave it up.
   * </ul>
   */
  public boolean isFoundingBlocked(PlacementTable table) {
    return table.dataDirsOf(PlacementTable.GROUP).stream()
        .map(founder -> table.dataDirs().get(founder).id())
        .anyMatch(id ->
            others.stream()
                .anyMatch(node -> node.hasDataDir(id) && node.table().outranks(self.table())));
  }

  /**
   * Returns true if another node with the same placement table reports that it can reach the given
   * data directory.
   */
  boolean isReachedByOthers(String dataDirId) {
    return sharingTable().stream()
        .skip(1)
        .anyMatch(other -> other.presentDataDirs().containsKey(dataDirId));
  }

  public Optional<NodeReport> nodeAt(Address address) {
    return Stream.concat(Stream.of(self), others.stream())
        .filter(node -> node.address().equals(address))
        .findFirst();
  }

  /**
   * Returns the number of the data directory that holds the leader of each event group and machine
   * group, by group name. The placement table refers to each data directory by such a number, in
   * addition to the directory's id. The placement group and groups without a known leader are
   * omitted. An event group is a Raft group that stores a share of the event store's entities, and
   * a machine group is a Raft group that runs a state machine of the application.
   */
  public SortedMap<String, Integer> leaders(PlacementTable table) {
    var leaders = new TreeMap<String, Integer>();
    present()
        .forEach((id, node) ->
            table
                .dataDirNumberOf(id)
                .ifPresent(
                    dataDir -> node.ledGroups().forEach(group -> leaders.put(group, dataDir))));
    leaders.remove(PlacementTable.GROUP);
    leaders.keySet().retainAll(table.groups().keySet());
    return leaders;
  }

  /**
   * Returns, for each present data directory in the table, the state machines that the application
   * has initialized on its node.
   */
  MachineHosts machineHosts(PlacementTable table) {
    var reports = new TreeMap<Integer, MachineHosts.Report>();
    present()
        .forEach((id, node) ->
            table
                .dataDirNumberOf(id)
                .ifPresent(dataDir ->
                    reports.put(
                        dataDir,
                        new MachineHosts.Report(node.table().version(), node.machines()))));
    return new MachineHosts(reports);
  }
}
