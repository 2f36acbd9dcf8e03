package io.pekkoraft.internal.core.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class PeerAddressesTest {
  private static final Address PEER_NODE = new Address("pekko", "shop", "10.0.0.1", 7400);
  private static final Address CLIENT_NODE = new Address("pekko", "shop", "10.0.0.2", 7400);
  private static final Predicate<Address> ALL_REACHABLE = node -> true;
  private static final Predicate<Address> NONE_REACHABLE = node -> false;

  private final PeerAddresses peerAddresses = new PeerAddresses();
  private Set<Address> clusterMembers = Set.of(PEER_NODE, CLIENT_NODE);

  /** Locates all peers on {@code PEER_NODE}, and lists all cluster members as clients. */
  private final class ClusterLocator implements PeerLocator {
    @Override
    public Optional<Address> of(String group, PeerId peer) {
      return Optional.of(PEER_NODE);
    }

    @Override
    public Set<Address> nodes() {
      return Set.of(PEER_NODE);
    }

    @Override
    public Set<Address> clients() {
      return clusterMembers;
    }
  }

  @Test
  @DisplayName("a changed address replaces the former one, and no report or announcement undoes it")
  void changedAddress() {
    var listed = PeerId.of("p1");
    var later = PeerId.of("p9");
    var moved = new Address("raft", "shop", "127.0.0.1", 1);
    var laterMoved = new Address("raft", "shop", "127.0.0.1", 9);
    peerAddresses.useLocator("kv", PeerLocator.of(Map.of(listed, PEER_NODE)));
    peerAddresses.recordAnnouncement("kv", later, CLIENT_NODE, ALL_REACHABLE);

    peerAddresses.useChanges("kv", Map.of(listed, moved, later, laterMoved));
    assertThat(peerAddresses.recordMember("kv", later, CLIENT_NODE, NONE_REACHABLE)).isFalse();
    assertThat(peerAddresses.recordAnnouncement("kv", later, CLIENT_NODE, NONE_REACHABLE))
        .isFalse();

    assertThat(peerAddresses.of("kv", listed)).contains(moved);
    assertThat(peerAddresses.of("kv", later)).contains(laterMoved);
    assertThat(peerAddresses.nodes()).containsExactlyInAnyOrder(moved, laterMoved);
    assertThat(peerAddresses.node(laterMoved.toString())).as("not for other groups").isEmpty();
  }

  @Test
  @DisplayName("a client follows a listed member only if the known address is dead or reassigned")
  void followsMembers() {
    var p1 = PeerId.of("p1");
    peerAddresses.useLocator("kv", PeerLocator.of(Map.of(p1, PEER_NODE)));

    assertThat(peerAddresses.followMembers("kv", Map.of(p1, CLIENT_NODE), ALL_REACHABLE)).isEmpty();
    peerAddresses.followMembers("kv", Map.of(p1, CLIENT_NODE), NONE_REACHABLE);
    assertThat(peerAddresses.of("kv", p1)).contains(CLIENT_NODE);
    peerAddresses.followMembers(
        "kv", Map.of(p1, PEER_NODE, PeerId.of("p2"), CLIENT_NODE), ALL_REACHABLE);
    assertThat(peerAddresses.of("kv", p1)).contains(PEER_NODE);
  }

  @Test
  @DisplayName(
      "a node without peers is known from its first message until the locator no longer lists it")
  void knowsClientNodeWhileListed() {
    peerAddresses.useLocator("events-0", new ClusterLocator());
    assertThat(peerAddresses.nodes()).containsExactly(PEER_NODE);
    assertThat(peerAddresses.node("pekko://shop@10.0.0.3:7400")).isEmpty();
    assertThat(peerAddresses.node(CLIENT_NODE.toString())).contains(CLIENT_NODE);
    assertThat(peerAddresses.nodes()).containsExactlyInAnyOrder(PEER_NODE, CLIENT_NODE);

    clusterMembers = Set.of(PEER_NODE);
    peerAddresses.refresh();
    assertThat(peerAddresses.nodes()).containsExactly(PEER_NODE);
    assertThat(peerAddresses.node(CLIENT_NODE.toString())).isEmpty();
  }

  @Test
  @DisplayName(
      "an announced peer is added once, if its group is known and the group's locator has no node"
          + " for it")
  void addsAnnouncedPeerOnce() {
    var p1 = PeerId.of("p1");
    var p9 = PeerId.of("p9");
    assertThat(peerAddresses.recordAnnouncement("kv", p9, CLIENT_NODE, ALL_REACHABLE))
        .as("the group is unknown")
        .isFalse();

    peerAddresses.useLocator("kv", PeerLocator.of(Map.of(p1, PEER_NODE)));
    assertThat(peerAddresses.recordAnnouncement("kv", p1, CLIENT_NODE, NONE_REACHABLE))
        .as("the locator has a node for p1")
        .isFalse();
    assertThat(peerAddresses.recordAnnouncement("kv", p9, CLIENT_NODE, ALL_REACHABLE))
        .as("the locator has no node for p9")
        .isTrue();
    assertThat(peerAddresses.recordAnnouncement("kv", p9, CLIENT_NODE, NONE_REACHABLE))
        .as("p9 was added before")
        .isFalse();
    assertThat(peerAddresses.of("kv", p9)).contains(CLIENT_NODE);
    assertThat(peerAddresses.node(CLIENT_NODE.toString())).contains(CLIENT_NODE);
  }

  @Test
  @DisplayName("a discovered member is pinged, but only its own group vouches for its node")
  void discoveredMember() {
    var p1 = PeerId.of("p1");
    var p9 = PeerId.of("p9");
    peerAddresses.useLocator("kv", PeerLocator.of(Map.of(p1, PEER_NODE)));

    assertThat(peerAddresses.recordMember("kv", p1, CLIENT_NODE, NONE_REACHABLE)).isFalse();
    assertThat(peerAddresses.recordMember("kv", p9, CLIENT_NODE, ALL_REACHABLE)).isTrue();
    assertThat(peerAddresses.recordMember("kv", p9, PEER_NODE, ALL_REACHABLE)).isFalse();
    peerAddresses.refresh();

    assertThat(peerAddresses.of("kv", p9)).contains(CLIENT_NODE);
    assertThat(peerAddresses.nodes()).containsExactlyInAnyOrder(PEER_NODE, CLIENT_NODE);
    assertThat(peerAddresses.node(CLIENT_NODE.toString())).isEmpty();
    assertThat(peerAddresses.runsDiscoveredMember(CLIENT_NODE, "kv")).isTrue();
    assertThat(peerAddresses.runsDiscoveredMember(CLIENT_NODE, "other")).isFalse();
  }

  @Test
  @DisplayName("a discovered peer is forgotten only when it is neither a member nor reachable")
  void forgetsFormerMember() {
    var p9 = PeerId.of("p9");
    peerAddresses.useLocator("kv", PeerLocator.of(Map.of()));
    peerAddresses.recordMember("kv", p9, CLIENT_NODE, ALL_REACHABLE);

    peerAddresses.forgetSilentPeers();
    peerAddresses.forgetFormerMembers("kv", Set.of(p9), NONE_REACHABLE);
    peerAddresses.forgetFormerMembers("kv", Set.of(), ALL_REACHABLE);
    assertThat(peerAddresses.peersOf("kv")).containsExactly(p9);

    peerAddresses.forgetFormerMembers("kv", Set.of(), NONE_REACHABLE);
    assertThat(peerAddresses.peersOf("kv")).isEmpty();
  }

  @Test
  @DisplayName(
      "an announced peer can move to another node only when its previous node is unreachable")
  void announcedPeerCanMove() {
    var p9 = PeerId.of("p9");
    peerAddresses.useLocator("kv", PeerLocator.of(Map.of()));
    peerAddresses.recordAnnouncement("kv", p9, CLIENT_NODE, ALL_REACHABLE);
    assertThat(peerAddresses.recordAnnouncement("kv", p9, PEER_NODE, CLIENT_NODE::equals))
        .as("the previous node is reachable")
        .isFalse();
    assertThat(peerAddresses.of("kv", p9)).contains(CLIENT_NODE);
    assertThat(peerAddresses.recordAnnouncement("kv", p9, PEER_NODE, PEER_NODE::equals))
        .as("only the new node is reachable")
        .isTrue();
    assertThat(peerAddresses.of("kv", p9)).contains(PEER_NODE);
    assertThat(peerAddresses.nodes()).containsExactly(PEER_NODE);
  }

  @Test
  @DisplayName("a peer that is no longer announced is forgotten, and so is its node")
  void forgetsSilentPeer() {
    var p9 = PeerId.of("p9");
    peerAddresses.useLocator("kv", PeerLocator.of(Map.of()));
    peerAddresses.recordAnnouncement("kv", p9, CLIENT_NODE, ALL_REACHABLE);
    peerAddresses.forgetSilentPeers();
    peerAddresses.recordAnnouncement("kv", p9, CLIENT_NODE, ALL_REACHABLE);
    peerAddresses.forgetSilentPeers();
    assertThat(peerAddresses.of("kv", p9)).contains(CLIENT_NODE);

    peerAddresses.forgetSilentPeers();
    peerAddresses.refresh();
    assertThat(peerAddresses.peersOf("kv")).isEmpty();
    assertThat(peerAddresses.nodes()).isEmpty();
  }
}
