package io.pekkoraft.internal.placement.gossip;

import io.pekkoraft.internal.placement.plan.PlacementTable;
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

  /** The nodes of the present stores, by store id. */
  public SortedMap<String, NodeReport> present() {
    var nodes = new TreeMap<String, NodeReport>();
    sharingTable()
        .forEach(node -> node.openStore().ifPresent(store -> nodes.putIfAbsent(store.id(), node)));
    return nodes;
  }

  /** Whether all stores of the table that are not lost are present. */
  public boolean areAllPresent(PlacementTable table) {
    return present().keySet().containsAll(table.expectedStoreIds());
  }

  /**
   * Whether this node's first table can never be stored, because a founder of its placement group
   * has a first table that outranks it. That founder has never taken part in the founding: a node
   * gives up a first table only under this condition, and only for one that outranks it.
   */
  public boolean isFoundingBlocked(PlacementTable table) {
    return table.storesOf(PlacementTable.GROUP).stream()
        .map(founder -> table.stores().get(founder).id())
        .anyMatch(
            id ->
                others.stream()
                    .anyMatch(node -> node.hasStore(id) && node.table().outranks(self.table())));
  }

  /** Whether another node of this table reaches a store. */
  boolean isReachedByOthers(String storeId) {
    return sharingTable().stream()
        .skip(1)
        .anyMatch(other -> other.presentStores().containsKey(storeId));
  }

  public Optional<NodeReport> nodeAt(Address address) {
    return Stream.concat(Stream.of(self), others.stream())
        .filter(node -> node.address().equals(address))
        .findFirst();
  }

  /** The number of the store that leads each entity group; groups without a leader are omitted. */
  public SortedMap<String, Integer> leaders(PlacementTable table) {
    var leaders = new TreeMap<String, Integer>();
    present()
        .forEach(
            (id, node) ->
                table
                    .storeNumberOf(id)
                    .ifPresent(
                        store -> node.ledGroups().forEach(group -> leaders.put(group, store))));
    leaders.remove(PlacementTable.GROUP);
    leaders.keySet().retainAll(table.groups().keySet());
    return leaders;
  }
}
