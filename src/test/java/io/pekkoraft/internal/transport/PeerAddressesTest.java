package io.pekkoraft.internal.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class PeerAddressesTest {
  private static final Address WITH_PEERS = new Address("pekko", "shop", "10.0.0.1", 7400);
  private static final Address CLIENT = new Address("pekko", "shop", "10.0.0.2", 7400);

  private final PeerAddresses peerAddresses = new PeerAddresses();
  private Set<Address> members = Set.of(WITH_PEERS, CLIENT);

  private final class Members implements PeerLocator {
    @Override
    public Optional<Address> of(String group, PeerId peer) {
      return Optional.of(WITH_PEERS);
    }

    @Override
    public Set<Address> nodes() {
      return Set.of(WITH_PEERS);
    }

    @Override
    public Set<Address> clients() {
      return members;
    }
  }

  @Test
  @DisplayName("a node without peers is known from its first message until it is no longer listed")
  void client() {
    peerAddresses.useLocator("Show-0", new Members());
    assertThat(peerAddresses.nodes()).containsExactly(WITH_PEERS);
    assertThat(peerAddresses.node("pekko://shop@10.0.0.3:7400")).isEmpty();
    assertThat(peerAddresses.node(CLIENT.toString())).contains(CLIENT);
    assertThat(peerAddresses.nodes()).containsExactlyInAnyOrder(WITH_PEERS, CLIENT);

    members = Set.of(WITH_PEERS);
    peerAddresses.refresh();
    assertThat(peerAddresses.nodes()).containsExactly(WITH_PEERS);
    assertThat(peerAddresses.node(CLIENT.toString())).isEmpty();
  }

  @Test
  @DisplayName(
      "an announced peer is added once, if its group is known and the group's locator has no node"
          + " for it")
  void announcedPeer() {
    var p1 = PeerId.of("p1");
    var p9 = PeerId.of("p9");
    assertThat(peerAddresses.announced("kv", p9, CLIENT, node -> true)).isFalse();
    peerAddresses.useLocator("kv", PeerLocator.of(Map.of(p1, WITH_PEERS)));
    assertThat(peerAddresses.announced("kv", p1, CLIENT, node -> false)).isFalse();
    assertThat(peerAddresses.announced("kv", p9, CLIENT, node -> true)).isTrue();
    assertThat(peerAddresses.announced("kv", p9, CLIENT, node -> false)).isFalse();
    assertThat(peerAddresses.of("kv", p9)).contains(CLIENT);
    assertThat(peerAddresses.node(CLIENT.toString())).contains(CLIENT);
  }

  @Test
  @DisplayName("an announced peer can move to another node when its previous one is unreachable")
  void movedPeer() {
    var p9 = PeerId.of("p9");
    peerAddresses.useLocator("kv", PeerLocator.of(Map.of()));
    peerAddresses.announced("kv", p9, CLIENT, node -> true);
    assertThat(peerAddresses.announced("kv", p9, WITH_PEERS, CLIENT::equals)).isFalse();
    assertThat(peerAddresses.of("kv", p9)).contains(CLIENT);
    assertThat(peerAddresses.announced("kv", p9, WITH_PEERS, WITH_PEERS::equals)).isTrue();
    assertThat(peerAddresses.of("kv", p9)).contains(WITH_PEERS);
    assertThat(peerAddresses.nodes()).containsExactly(WITH_PEERS);
  }

  @Test
  @DisplayName("a peer that is no longer announced is forgotten, and so is its node")
  void silentPeer() {
    var p9 = PeerId.of("p9");
    peerAddresses.useLocator("kv", PeerLocator.of(Map.of()));
    peerAddresses.announced("kv", p9, CLIENT, node -> true);
    peerAddresses.forgetSilentPeers();
    peerAddresses.announced("kv", p9, CLIENT, node -> true);
    peerAddresses.forgetSilentPeers();
    assertThat(peerAddresses.of("kv", p9)).contains(CLIENT);

    peerAddresses.forgetSilentPeers();
    peerAddresses.refresh();
    assertThat(peerAddresses.peersOf("kv")).isEmpty();
    assertThat(peerAddresses.nodes()).isEmpty();
  }
}
