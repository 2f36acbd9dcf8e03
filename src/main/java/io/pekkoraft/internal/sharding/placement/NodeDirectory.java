package io.pekkoraft.internal.sharding.placement;

import io.pekkoraft.internal.sharding.placement.PlacementTable.Store;
import io.pekkoraft.internal.sharding.placement.PlacementTable.StoreState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.Address;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;

/**
 * The members of the cluster, and the information that they have sent about their stores.
 * Immutable.
 *
 * @param members the members that are neither down nor removed, the oldest first
 * @param nodes the information that each member has sent, by its name
 */
record NodeDirectory(List<ClusterMember> members, Map<String, NodeInfo> nodes) {
  static final NodeDirectory EMPTY = new NodeDirectory(List.of(), Map.of());

  /**
   * The information that a node sends to the others about itself.
   *
   * @param member the name of the node as a cluster member, which changes with each start
   * @param store the node's store; empty if the node has none, or must not use it
   * @param open whether the node has opened the store, after checking that no other node has a
   *     store with the same id
   */
  record NodeInfo(String member, Optional<Store> store, boolean open) implements JsonSerializable {
    boolean hasStore(String id) {
      return store.filter(known -> known.id().equals(id)).isPresent();
    }

    private boolean hasStoreOf(NodeInfo other) {
      return other.store().filter(known -> hasStore(known.id())).isPresent();
    }
  }

  /**
   * A member of the cluster.
   *
   * @param isUp whether the member has joined and is neither leaving nor unreachable
   * @param mayHaveStore whether the member has the cluster role of the nodes with a store
   */
  record ClusterMember(
      String name, Address address, boolean isReachable, boolean isUp, boolean mayHaveStore) {}

  /** The name of a node as a cluster member. It changes with each start of the node. */
  static String nameOf(UniqueAddress node) {
    return node.address() + "#" + node.longUid();
  }

  /**
   * The directory with the current members.
   *
   * @param role the cluster role of the nodes with a store; empty if all nodes have a store
   */
  NodeDirectory withMembers(CurrentClusterState cluster, String role) {
    var gone = Set.of(MemberStatus.down(), MemberStatus.removed());
    var current =
        StreamSupport.stream(cluster.getMembers().spliterator(), false)
            .filter(member -> !gone.contains(member.status()))
            .sorted(Member.ageOrdering())
            .map(member -> clusterMember(member, cluster, role))
            .toList();
    var known = new HashMap<>(nodes);
    known.keySet().retainAll(current.stream().map(ClusterMember::name).collect(Collectors.toSet()));
    return new NodeDirectory(current, Map.copyOf(known));
  }

  private static ClusterMember clusterMember(
      Member member, CurrentClusterState cluster, String role) {
    var isReachable = !cluster.getUnreachable().contains(member);
    return new ClusterMember(
        nameOf(member.uniqueAddress()),
        member.address(),
        isReachable,
        isReachable && member.status().equals(MemberStatus.up()),
        role.isEmpty() || member.hasRole(role));
  }

  NodeDirectory with(NodeInfo node) {
    var known = new HashMap<>(nodes);
    known.put(node.member(), node);
    return new NodeDirectory(members, Map.copyOf(known));
  }

  List<ClusterMember> others(String self) {
    return members.stream().filter(member -> !member.name().equals(self)).toList();
  }

  /** The other members that have not sent any information yet. */
  List<ClusterMember> membersWithoutInfo(String self) {
    return others(self).stream().filter(member -> !nodes.containsKey(member.name())).toList();
  }

  /**
   * The other members that have sent no information yet, or whose last information says that their
   * store is not open.
   */
  List<ClusterMember> membersNotKnownOpen(String self) {
    return others(self).stream()
        .filter(
            member -> {
              var node = nodes.get(member.name());
              return node == null || node.store().isPresent() && !node.open();
            })
        .toList();
  }

  /**
   * The other members that are reachable and should have a store, but have sent no information yet.
   */
  List<ClusterMember> silentMembers(String self) {
    return membersWithoutInfo(self).stream()
        .filter(member -> member.isReachable() && member.mayHaveStore())
        .toList();
  }

  static List<String> names(List<ClusterMember> members) {
    return members.stream().map(ClusterMember::name).sorted().toList();
  }

  /** The other members that have the store of this node, or a copy of it. */
  List<ClusterMember> othersWithStoreOf(NodeInfo self) {
    return others(self.member()).stream()
        .filter(member -> nodes.containsKey(member.name()))
        .filter(member -> nodes.get(member.name()).hasStoreOf(self))
        .toList();
  }

  /**
   * Whether a node is the oldest one that is up and has a store. Stores that are not open yet also
   * count. Otherwise the nodes could disagree, because they learn at different times that a store
   * is open.
   */
  boolean isOldestWithStore(String name) {
    return members.stream()
        .filter(ClusterMember::isUp)
        .map(member -> nodes.get(member.name()))
        .filter(node -> node != null && node.store().isPresent())
        .findFirst()
        .filter(node -> node.member().equals(name))
        .isPresent();
  }

  /** Whether a member that is older than this node has opened the same store. */
  boolean isOpenedByOlder(NodeInfo self) {
    return members.stream()
        .takeWhile(member -> !member.name().equals(self.member()))
        .map(member -> nodes.get(member.name()))
        .anyMatch(node -> node != null && node.open() && node.hasStoreOf(self));
  }

  /** The stores that can be used now, those of the oldest nodes first. */
  List<Store> presentStores() {
    var present = new ArrayList<Store>();
    for (var member : members) {
      var node = nodes.get(member.name());
      if (member.isUp() && node != null && node.open()) {
        node.store().ifPresent(present::add);
      }
    }
    return present;
  }

  /** The node of each open store, by the id of the store. */
  Map<String, Address> addresses() {
    var addresses = new HashMap<String, Address>();
    for (var member : members) {
      var node = nodes.get(member.name());
      if (node != null && node.open()) {
        node.store().ifPresent(store -> addresses.putIfAbsent(store.id(), member.address()));
      }
    }
    return addresses;
  }

  Set<Address> memberAddresses() {
    return members.stream().map(ClusterMember::address).collect(Collectors.toSet());
  }

  /**
   * The description of this node's store, which the node sends to the others.
   *
   * @param id the id of the store
   */
  static Store storeOf(String id, PlacementSettings settings) {
    return new Store(id, settings.nodeName(), settings.zone(), settings.capacity(), StoreState.UP);
  }
}
