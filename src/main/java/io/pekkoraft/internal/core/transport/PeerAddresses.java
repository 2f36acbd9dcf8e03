package io.pekkoraft.internal.core.transport;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import java.util.Collection;
import java.util.HashMap;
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
 * Tells on which node each peer runs, and which nodes may send messages to this one. The address of
 * a peer comes from its group's {@link PeerLocator}. If the locator does not list the peer, the
 * address comes from an announcement of the peer's node, or else from another node of the group
 * that has named the peer as a member. The node of such a discovered member may send only messages
 * that concern its group.
 */
public final class PeerAddresses {
  private final ConcurrentMap<String, PeerLocator> locatorsByGroup = new ConcurrentHashMap<>();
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

  /** The locators of all groups, without duplicates: thousands of groups may share one. */
  private volatile Set<PeerLocator> locators = Set.of();

  /** The nodes that may send requests even if they run no peers, keyed by address string. */
  private volatile Map<String, Address> allowedClients = Map.of();

  /** The nodes in {@link #allowedClients} that have sent a message. */
  private final Set<Address> activeClients = ConcurrentHashMap.newKeySet();

  /** The nodes of listed and announced peers, and the active clients, keyed by address string. */
  private volatile Map<String, Address> nodes = Map.of();

  public synchronized void useLocator(String group, PeerLocator locator) {
    var previous = locatorsByGroup.put(group, locator);
    if (previous != null || !locators.contains(locator)) {
      locators = Set.copyOf(locatorsByGroup.values());
      refresh();
    }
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

  /** Whether the peer has no node yet, has this one, or has one that is unreachable. */
  private boolean mayRunOn(
      String group, PeerId peer, Address node, Predicate<Address> isReachable) {
    return of(group, peer).filter(known -> !known.equals(node)).filter(isReachable).isEmpty();
  }

  /**
   * Records the node of a member that another node of the group has named. The locator's address
   * and a reachable one are never replaced.
   *
   * @return whether the node of the peer has changed
   */
  public boolean recordMember(
      String group, PeerId peer, Address node, Predicate<Address> isReachable) {
    if (!isUnlisted(group, peer)
        || !mayRunOn(group, peer, node, isReachable)
        || discoveredIn(group).size() >= 2 * Configuration.MAX_PEERS) {
      return false;
    }
    var before = of(group, peer);
    discovered.computeIfAbsent(group, absent -> new ConcurrentHashMap<>()).put(peer, node);
    return !before.equals(of(group, peer));
  }

  /**
   * Forgets the discovered peers that are neither members nor reachable. They do not expire with
   * time, because this node must find the group again after an outage of any length.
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

  /** The node with this address string, if it runs a discovered member of any group. */
  public Optional<Address> discoveredNode(String address) {
    return Optional.ofNullable(discoveredNodes.get(address));
  }

  public boolean runsDiscoveredMember(Address node, String group) {
    return discoveredIn(group).containsValue(node);
  }

  /**
   * Records the node of an announced peer that the locator does not list. A node that is already
   * recorded for the peer is replaced only if it is unreachable.
   *
   * @return whether the node of the peer has changed
   */
  public boolean recordAnnouncement(
      String group, PeerId peer, Address node, Predicate<Address> isReachable) {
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

  /** Forgets the peers that were not announced since the last call. */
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

  /** The peers of a group that its locator lists, or that were announced or discovered. */
  public SortedSet<PeerId> peersOf(String group) {
    var peers = new TreeSet<>(discoveredIn(group).keySet());
    announced.keySet().stream()
        .filter(peerKey -> peerKey.group().equals(group))
        .forEach(peerKey -> peers.add(peerKey.peer()));
    Optional.ofNullable(locatorsByGroup.get(group))
        .ifPresent(locator -> peers.addAll(locator.peers(group)));
    return peers;
  }

  /** All nodes of known peers, and the active clients, as of the last {@link #refresh}. */
  public Collection<Address> nodes() {
    return Stream.concat(nodes.values().stream(), discoveredNodes.values().stream())
        .distinct()
        .toList();
  }

  /**
   * The node with this address string; empty unless the node runs a listed or announced peer, or is
   * an allowed client.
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
   * Updates the cached nodes from the locators. They are cached because asking the locators for
   * each message would take too long. Synchronized, so that the result of an earlier call does not
   * replace that of a later one.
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
    // These are no immutable maps, whose order differs between JVMs, so that simulations replay.
    allowedClients = clients;
    discoveredNodes = memberNodes;
    nodes = peerNodes;
  }

  /** Uses a plain loop, because it runs ten times a second, and too rarely to be compiled soon. */
  private static void addByString(Map<String, Address> index, Collection<Address> addresses) {
    for (var address : addresses) {
      index.put(address.toString(), address);
    }
  }
}
