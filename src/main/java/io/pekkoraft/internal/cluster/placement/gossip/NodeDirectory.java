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
 * This node and the nodes that it reaches now, with their latest reports. Immutable.
 *
 * @param others includes nodes with another placement table, or without one
 */
public record NodeDirectory(NodeReport self, List<NodeReport> others) {
  /** The nodes that share this node's placement table, in any version, beginning with this node. */
  public List<NodeReport> sharingTable() {
    return Stream.concat(
            Stream.of(self), others.stream().filter(other -> other.table().hasSameId(self.table())))
        .toList();
  }

  /** The nodes of the present data directories, by directory id. */
  public SortedMap<String, NodeReport> present() {
    var nodes = new TreeMap<String, NodeReport>();
    sharingTable()
        .forEach(
            node -> node.openDataDir().ifPresent(dataDir -> nodes.putIfAbsent(dataDir.id(), node)));
    return nodes;
  }

  /** Whether all data directories of the table that are not lost are present. */
  public boolean areAllPresent(PlacementTable table) {
    return present().keySet().containsAll(table.expectedDataDirIds());
  }

  /**
   * Whether this node's first table can never be stored, because a founder of its placement group
   * has a first table that outranks it. That founder has never taken part in the founding: a node
   * gives up a first table only under this condition, and only for one that outranks it.
   */
  public boolean isFoundingBlocked(PlacementTable table) {
    return table.dataDirsOf(PlacementTable.GROUP).stream()
        .map(founder -> table.dataDirs().get(founder).id())
        .anyMatch(
            id ->
                others.stream()
                    .anyMatch(node -> node.hasDataDir(id) && node.table().outranks(self.table())));
  }

  /** Whether another node of this table reaches a data directory. */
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
   * The number of the data directory that leads each event group; groups without a leader are
   * omitted.
   */
  public SortedMap<String, Integer> leaders(PlacementTable table) {
    var leaders = new TreeMap<String, Integer>();
    present()
        .forEach(
            (id, node) ->
                table
                    .dataDirNumberOf(id)
                    .ifPresent(
                        dataDir -> node.ledGroups().forEach(group -> leaders.put(group, dataDir))));
    leaders.remove(PlacementTable.GROUP);
    leaders.keySet().retainAll(table.groups().keySet());
    return leaders;
  }

  /** What the application has initialized on the present data directories. */
  MachineHosts machineHosts(PlacementTable table) {
    var reports = new TreeMap<Integer, MachineHosts.Report>();
    present()
        .forEach(
            (id, node) ->
                table
                    .dataDirNumberOf(id)
                    .ifPresent(
                        dataDir ->
                            reports.put(
                                dataDir,
                                new MachineHosts.Report(node.table().version(), node.machines()))));
    return new MachineHosts(reports);
  }
}
