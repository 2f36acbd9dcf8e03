package io.pekkoraft.internal.core.transport;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;

/**
 * Maps each peer (a member of a Raft group) to the node on which it runs, and determines which
 * nodes may send messages to this node. {@code RaftNode} uses this class to address outbound
 * messages and to validate inbound messages.
 *
 * <p>The address of a peer comes from one of three sources, in this order of precedence:
 *
 * <ul>
 *   <li>A <em>listed</em> peer is known to the {@link PeerLocator} of its group. A locator is
 *       either a fixed map from the application or the library's own record of where it has placed
 *       the group.
 *   <li>An <em>announced</em> peer was reported by its own node. Announcements are accepted only if
 *       {@code pekko-raft.node.accept-newcomers} is on.
 *   <li>A <em>discovered</em> peer, also called a discovered member, was reported by another node
 *       of the group (see {@code PeerDiscovery}).
 * </ul>
 *
 * The node of a listed or announced peer may send requests to any group. A node that is known only
 * through a discovered peer may normally send requests only to that peer's group.
 *
 * <p>A {@linkplain #useChanges changed address} takes precedence over all three sources. A listed
 * peer remains listed at its changed address, and any other peer counts as discovered there.
 *
 * <p>A locator can also list <em>clients</em>: nodes that may send requests even if they run no
 * peers. A client becomes <em>active</em> with its first message, and is then among the nodes that
 * the failure detector pings, for as long as a locator lists it.
 */
public final class PeerAddresses {
  private final ConcurrentMap<String, PeerLocator> locatorsByGroup = new ConcurrentHashMap<>();
  private final ConcurrentMap<String, Map<PeerId, Address>> changed = new ConcurrentHashMap<>();
  private final ConcurrentMap<PeerKey, Address> announced = new ConcurrentHashMap<>();

  /**
   * The peers in {@link #announced} that were announced since the last {@link #forgetSilentPeers}.
   */
  private final Set<PeerKey> recentlyAnnounced = ConcurrentHashMap.newKeySet();

  /** For each group, the discovered members that its locator does not list. */
  private final ConcurrentMap<String, ConcurrentMap<PeerId, Address>> discovered =
      new ConcurrentHashMap<>();

  /** The nodes of discovered members, keyed by address string. */
  private volatile Map<String, Address> discoveredNodes = Map.of();

  /**
   * The locators of all groups. Duplicates are removed because thousands of groups may share one
   * locator.
   */
  private volatile Set<PeerLocator> locators = Set.of();

  /** The nodes that may send requests even if they run no peers, keyed by address string. */
  private volatile Map<String, Address> allowedClients = Map.of();

  /** The nodes in {@link #allowedClients} that have sent a message. */
  private final Set<Address> activeClients = ConcurrentHashMap.newKeySet();

  /**
   * The nodes on which peers may run according to the locators, the nodes of announced peers, and
   * the active clients, keyed by address string.
   */
  private volatile Map<String, Address> nodes = Map.of();

  public synchronized void useLocator(String group, PeerLocator locator) {
    var changes = changedIn(group);
    var used = changes.isEmpty() ? locator : new ChangedLocator(group, locator, changes);
    var previous = locatorsByGroup.put(group, used);
    if (previous != null || !locators.contains(used)) {
      locators = Set.copyOf(locatorsByGroup.values());
      refresh();
    }
  }

  /** A group's fixed map, in which some addresses are replaced. */
  private record ChangedLocator(String group, PeerLocator original, Map<PeerId, Address> changes)
      implements PeerLocator {
    @Override
    public Optional<Address> of(String name, PeerId peer) {
      return original.of(name, peer).map(listed -> changes.getOrDefault(peer, listed));
    }

    @Override
    public SortedSet<PeerId> peers(String name) {
      return original.peers(name);
    }

    @Override
    public Set<Address> nodes() {
      var nodes = new LinkedHashSet<Address>();
      peers(group).forEach(peer -> of(group, peer).ifPresent(nodes::add));
      return nodes;
    }
  }

  /** Sets the changed addresses of a group that has a fixed map, in place of any earlier ones. */
  public synchronized void useChanges(String group, Map<PeerId, Address> changes) {
    var locator = locatorsByGroup.get(group);
    if (locator == null || changes.equals(changedIn(group))) {
      return;
    }
    changed.put(group, Map.copyOf(changes));
    changes.forEach((peer, node) -> {
      if (isUnlisted(group, peer)) {
        announced.computeIfPresent(
            new PeerKey(group, peer), (_, it) -> it.equals(node) ? it : null);
        discovered.computeIfAbsent(group, _ -> new ConcurrentHashMap<>()).put(peer, node);
      }
    });
    useLocator(group, locator instanceof ChangedLocator it ? it.original() : locator);
  }

  /** Like {@link #of}, but also returns the changed address of a former member. */
  public Optional<Address> expected(String group, PeerId peer) {
    return of(group, peer).or(() -> Optional.ofNullable(changedIn(group).get(peer)));
  }

  private Map<PeerId, Address> changedIn(String group) {
    return changed.getOrDefault(group, Map.of());
  }

  /**
   * Replaces the addresses of listed peers with those that a member has reported, if the known
   * address is unreachable or now belongs to another member. Only a node without a peer of the
   * group may do this. A member could otherwise lose a correct address to an outdated report, and
   * then reject the messages of that peer.
   *
   * @return the peers whose addresses were replaced
   */
  public synchronized SortedSet<PeerId> followMembers(
      String group, Map<PeerId, Address> members, Predicate<Address> isReachable) {
    var changes = new HashMap<>(changedIn(group));
    var moved = new TreeSet<PeerId>();
    members.forEach((peer, node) -> {
      if (!isUnlisted(group, peer)
          && of(group, peer)
              .filter(known -> !known.equals(node))
              .filter(known -> !isReachable.test(known) || members.containsValue(known))
              .isPresent()) {
        changes.put(peer, node);
        moved.add(peer);
      }
    });
    useChanges(group, changes);
    return moved;
  }

  /** Removes the locator and all addresses of a group that has been deleted. */
  public synchronized void forget(String group) {
    locatorsByGroup.remove(group);
    discovered.remove(group);
    changed.remove(group);
    announced.keySet().removeIf(peer -> peer.group().equals(group));
    recentlyAnnounced.removeIf(peer -> peer.group().equals(group));
    locators = Set.copyOf(locatorsByGroup.values());
    refresh();
  }

  public boolean hasLocator(String group) {
    return locatorsByGroup.containsKey(group);
  }

  public Optional<Address> of(String group, PeerId peer) {
    var locator = locatorsByGroup.get(group);
    if (locator == null) {
      return Optional.empty();
    }
    var listedNode = locator.of(group, peer);
    return listedNode.isPresent()
        ? listedNode
        : Optional.ofNullable(announced.get(new PeerKey(group, peer)))
            .or(() -> Optional.ofNullable(discoveredIn(group).get(peer)));
  }

  private Map<PeerId, Address> discoveredIn(String group) {
    var members = discovered.get(group);
    return members == null ? Map.of() : members;
  }

  private boolean isUnlisted(String group, PeerId peer) {
    var locator = locatorsByGroup.get(group);
    return locator != null && locator.of(group, peer).isEmpty();
  }

  /**
   * Returns true if {@code node} may be recorded as the peer's node. This is the case if no node is
   * known for the peer, if the known node is {@code node}, or if the known node is unreachable.
   */
  private boolean mayRunOn(
      String group, PeerId peer, Address node, Predicate<Address> isReachable) {
    return of(group, peer).filter(known -> !known.equals(node)).filter(isReachable).isEmpty();
  }

  private boolean contradictsChange(String group, PeerId peer, Address node) {
    return !changedIn(group).getOrDefault(peer, node).equals(node);
  }

  /**
   * Records the address of a discovered member, as reported by another node of the group. The
   * report is ignored if the locator lists the peer, if the peer is known to run on a different
   * node that is reachable, or if the group already has the maximum number of discovered members.
   *
   * @return true if the address of the peer has changed
   */
  public synchronized boolean recordMember(
      String group, PeerId peer, Address node, Predicate<Address> isReachable) {
    if (!isUnlisted(group, peer)
        || contradictsChange(group, peer, node)
        || !mayRunOn(group, peer, node, isReachable)
        || discoveredIn(group).size() >= 2 * Configuration.MAX_PEERS) {
      return false;
    }
    var before = of(group, peer);
    discovered.computeIfAbsent(group, absent -> new ConcurrentHashMap<>()).put(peer, node);
    return !before.equals(of(group, peer));
  }

  /**
   * Removes the discovered peers of a group that are not in {@code members} and whose nodes are
   * unreachable. Discovered peers do not expire with time, because this node must be able to find
   * the group again after an outage of any length.
   */
  public void forgetFormerMembers(
      String group, Set<PeerId> members, Predicate<Address> isReachable) {
    var known = discovered.get(group);
    if (known != null) {
      known
          .entrySet()
          .removeIf(peer -> !members.contains(peer.getKey()) && !isReachable.test(peer.getValue()));
    }
  }

  /**
   * Returns the node with the given address string, or empty if that node runs no discovered member
   * of any group as of the last {@link #refresh}.
   */
  public Optional<Address> discoveredNode(String address) {
    return Optional.ofNullable(discoveredNodes.get(address));
  }

  public boolean runsDiscoveredMember(Address node, String group) {
    return discoveredIn(group).containsValue(node);
  }

  /**
   * Records that a node has announced a peer that the group's locator does not list. If a different
   * node is already recorded for the peer, that node is replaced only if it is unreachable.
   *
   * @return true if the announcement was recorded as a new or changed address of the peer
   */
  public boolean recordAnnouncement(
      String group, PeerId peer, Address node, Predicate<Address> isReachable) {
    if (contradictsChange(group, peer, node)) {
      return false;
    }
    var peerKey = new PeerKey(group, peer);
    var previous = announced.get(peerKey);
    var isAccepted =
        previous == null
            ? isUnlisted(group, peer)
                && mayRunOn(group, peer, node, isReachable)
                && announced.size() < locatorsByGroup.size() * Configuration.MAX_PEERS
            : !previous.equals(node) && !isReachable.test(previous);
    if (isAccepted) {
      announced.put(peerKey, node);
      refresh();
    }
    if (node.equals(announced.get(peerKey))) {
      recentlyAnnounced.add(peerKey);
    }
    return isAccepted;
  }

  /** Removes the announced peers that have not been announced since the previous call. */
  public void forgetSilentPeers() {
    announced.keySet().retainAll(recentlyAnnounced);
    recentlyAnnounced.clear();
  }

  public boolean checksQuorum(String group) {
    var locator = locatorsByGroup.get(group);
    return locator != null && locator.checksQuorums();
  }

  public boolean isInactive(String group) {
    var locator = locatorsByGroup.get(group);
    return locator != null && locator.isInactive(group);
  }

  public boolean isMoving(String group, PeerId peer) {
    var locator = locatorsByGroup.get(group);
    return locator != null && locator.isMoving(group, peer);
  }

  /** Returns all known peers of a group, whether listed, announced or discovered. */
  public SortedSet<PeerId> peersOf(String group) {
    var peers = new TreeSet<>(discoveredIn(group).keySet());
    announced.keySet().stream()
        .filter(peerKey -> peerKey.group().equals(group))
        .forEach(peerKey -> peers.add(peerKey.peer()));
    Optional.ofNullable(locatorsByGroup.get(group))
        .ifPresent(locator -> peers.addAll(locator.peers(group)));
    return peers;
  }

  /**
   * Returns the nodes on which peers may run according to the locators, the nodes of announced and
   * discovered peers, and the active clients, as of the last {@link #refresh}.
   */
  public Collection<Address> nodes() {
    return Stream.concat(nodes.values().stream(), discoveredNodes.values().stream())
        .distinct()
        .toList();
  }

  /**
   * Returns the node with the given address string if, as of the last {@link #refresh}, a locator
   * names it as a possible node of peers or as a client, or the node runs an announced peer.
   * Otherwise returns empty. As a side effect, a client becomes active, so that {@link #nodes()}
   * includes it.
   */
  public Optional<Address> node(String address) {
    return Optional.ofNullable(nodes.get(address)).or(() -> admitClient(address));
  }

  private Optional<Address> admitClient(String address) {
    var client = Optional.ofNullable(allowedClients.get(address));
    if (client.filter(activeClients::add).isPresent()) {
      refresh();
    }
    return client;
  }

  /**
   * Rebuilds the cached sets of nodes from the locators and from the announced and discovered
   * peers. The nodes are cached because querying the locators for each message would be too slow.
   * This method is synchronized so that the result of an earlier call cannot overwrite the result
   * of a later call.
   */
  public synchronized void refresh() {
    var clients = new HashMap<String, Address>();
    var peerNodes = new HashMap<String, Address>();
    for (var locator : locators) {
      addByString(clients, locator.clients());
      addByString(peerNodes, locator.nodes());
    }
    var memberNodes = new HashMap<String, Address>();
    for (var members : discovered.values()) {
      addByString(memberNodes, members.values());
    }
    activeClients.removeIf(client -> !clients.containsKey(client.toString()));
    addByString(peerNodes, announced.values());
    addByString(peerNodes, activeClients);
    // Do not copy these maps into immutable maps. The iteration order of an immutable map differs
    // between JVM runs, so the deterministic simulation tests could not reproduce a run from its
    // seed.
    allowedClients = clients;
    discoveredNodes = memberNodes;
    nodes = peerNodes;
  }

  /**
   * Adds addresses to {@code index}, keyed by their string form. This method uses a loop instead of
   * a stream because {@link #refresh} runs about ten times a second, which is often enough for the
   * cost to matter, but too rarely for the JIT compiler to optimize the code soon.
   */
  private static void addByString(Map<String, Address> index, Collection<Address> addresses) {
    for (var address : addresses) {
      index.put(address.toString(), address);
    }
  }
}
