package io.pekkoraft.internal.core.transport.outside;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Derives from the views of the connected nodes where an outside client finds each peer, and to
 * which nodes it should connect. Not thread-safe.
 *
 * <p>A peer is reached through the node that says it runs the peer. An address that a node reports
 * for another peer is only a place to look, so an outdated address does no harm, and a seed may be
 * a forwarded port. The <em>seeds</em> are the addresses that the application has named.
 *
 * <p>The client stays with the group id that it has met first. Another group of the same name may
 * belong to another cluster that has taken over an address, or may be a restore that lacks
 * acknowledged writes, so only the application can decide to use it.
 */
final class GroupRoutes {
  private static final int MAX_LEARNED = 2 * Configuration.MAX_PEERS;

  private final List<Endpoint> seeds;

  /** The addresses that nodes have reported, the least recently reported first. */
  private final SequencedMap<Endpoint, PeerId> learned = new LinkedHashMap<>();

  /** The addresses of the group's peers, as of the last contact with the group. */
  private Set<Endpoint> members = Set.of();

  private Map<Endpoint, GroupView> views = Map.of();
  private SortedMap<PeerId, Endpoint> routes = new TreeMap<>();
  private GroupId groupId = GroupId.NONE;

  GroupRoutes(List<Endpoint> seeds) {
    this.seeds = seeds;
  }

  /** Replaces the views with those of the nodes that are connected now. */
  void update(SequencedMap<Endpoint, GroupView> latest) {
    views = latest;
    if (groupId.equals(GroupId.NONE)) {
      otherGroups().findFirst().ifPresent(view -> groupId = view.groupId());
    }
    var reported = new HashSet<Endpoint>();
    views.values().stream()
        .filter(this::isOfGroup)
        .forEach(it -> reported.addAll(it.peers().values()));
    members = reported.isEmpty() ? members : reported;
    credibleViews().forEach(view -> view.peers().forEach((id, node) -> learned.putLast(node, id)));
    while (learned.size() > MAX_LEARNED) {
      learned.pollFirstEntry();
    }
    var next = new TreeMap<PeerId, Endpoint>();
    latest.forEach((node, view) -> {
      if (isOfGroup(view)) {
        // A working route is kept, so that the commands in flight stay in order.
        view.here().stream()
            .filter(peer -> !next.containsKey(peer) || node.equals(routes.get(peer)))
            .forEach(peer -> next.put(peer, node));
      }
    });
    routes = next;
  }

  private boolean isOfGroup(GroupView view) {
    return !groupId.equals(GroupId.NONE) && view.groupId().equals(groupId);
  }

  private Stream<GroupView> otherGroups() {
    return views.values().stream()
        .filter(view -> !view.groupId().equals(GroupId.NONE) && !isOfGroup(view));
  }

  /**
   * Returns a view of the group that seems to have replaced the client's group, so that waiting for
   * the latter is pointless: no node reports the client's group, and most seeds lead to the other
   * one. One seed is enough if the other group has only nodes of the client's group, as after the
   * recovery from a lost quorum.
   */
  Optional<GroupView> replacement() {
    return views.values().stream().anyMatch(this::isOfGroup)
        ? Optional.empty()
        : otherGroups().filter(this::isVouched).findFirst();
  }

  private boolean isVouched(GroupView view) {
    var vouching = seeds.stream().filter(seed -> leadsTo(seed, view.groupId())).count();
    return 2 * vouching > seeds.size()
        || (vouching > 0 && members.containsAll(view.peers().values()));
  }

  /** A seed without a peer, such as a cluster node without a replica, leads to other nodes. */
  private boolean leadsTo(Endpoint seed, GroupId id) {
    var view = views.getOrDefault(seed, GroupView.UNKNOWN);
    var nodes = view.here().isEmpty() ? view.peers().values() : List.of(seed);
    return nodes.stream()
        .anyMatch(node -> views.getOrDefault(node, GroupView.UNKNOWN).groupId().equals(id));
  }

  private List<GroupView> credibleViews() {
    return views.values().stream()
        .filter(view -> isOfGroup(view) || view.groupId().equals(GroupId.NONE))
        .toList();
  }

  /**
   * Forgets the addresses that no connected node reports. This is safe only while the leader is
   * among those nodes, because a former member may know none of the current ones.
   */
  void forgetUnreported() {
    var credible = credibleViews();
    learned
        .keySet()
        .removeIf(node -> credible.stream().noneMatch(view -> view.peers().containsValue(node)));
  }

  GroupId groupId() {
    return groupId;
  }

  /** Returns the connected node of each peer that can be reached. */
  SortedMap<PeerId, Endpoint> routes() {
    return routes;
  }

  /** Returns the peers that the connected nodes know, including unreachable ones. */
  List<PeerId> peers() {
    var peers = new TreeSet<>(routes.keySet());
    credibleViews().forEach(view -> peers.addAll(view.peers().keySet()));
    return List.copyOf(peers);
  }

  /** Returns the seeds, and the reported addresses of the peers that cannot be reached yet. */
  SequencedSet<Endpoint> nodesToDial() {
    var nodes = new LinkedHashSet<>(seeds);
    learned.forEach((node, peer) -> {
      if (!routes.containsKey(peer)) {
        nodes.add(node);
      }
    });
    return nodes;
  }

  boolean isKnown(Endpoint node) {
    return seeds.contains(node) || learned.containsKey(node) || routes.containsValue(node);
  }
}
