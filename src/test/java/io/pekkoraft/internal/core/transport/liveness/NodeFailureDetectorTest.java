package io.pekkoraft.internal.core.transport.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.transport.NodeMessage.PeerAnnouncement;
import io.pekkoraft.internal.core.transport.NodeMessage.Pong;
import io.pekkoraft.internal.core.transport.NodeSettings;
import io.pekkoraft.internal.core.transport.PeerAddresses;
import io.pekkoraft.internal.core.transport.StubTransport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class NodeFailureDetectorTest {
  private static final Address NODE = new Address("pekko", "nodes", "127.0.0.1", 7401);
  private static final Address SELF = new Address("pekko", "nodes", "127.0.0.1", 7402);
  private static final PeerId P9 = PeerId.of("p9");
  private static final long NODE_UID = 7;
  private static final long SELF_UID = 1;

  private final List<NodeEvent> events = new ArrayList<>();
  private long nowNanos = 1_000_000_000;

  private void advanceMillis(long millis) {
    nowNanos += Duration.ofMillis(millis).toNanos();
  }

  private NodeFailureDetector nodeFailureDetector() {

    // Pings are sent every 100 ms, and a node counts as unreachable after 400 ms of silence.
    var settings = NodeSettings.of(ConfigFactory.load());
    return new NodeFailureDetector(
        new StubTransport(SELF, SELF_UID), new PeerAddresses(), settings, () -> nowNanos);
  }

  @Test
  @DisplayName("many peers are announced in rotation, 20 with each ping")
  void announcesPeersInRotation() {
    var nodeFailureDetector = nodeFailureDetector();
    for (var i = 0; i < 1000; i++) {
      nodeFailureDetector.announce("kv-" + i, P9);
    }
    var groups = new HashSet<String>();
    for (var i = 0; i < 50; i++) {
      var next = nodeFailureDetector.nextAnnouncements();
      assertThat(next).hasSize(20);
      next.forEach(announcement -> groups.add(announcement.group()));
    }
    assertThat(groups).hasSize(1000);
  }

  @Test
  @DisplayName("a new peer is announced before the peers that are already in the rotation")
  void announcesNewPeerFirst() {
    var nodeFailureDetector = nodeFailureDetector();
    for (var i = 0; i < 1000; i++) {
      nodeFailureDetector.announce("kv-" + i, P9);
    }
    nodeFailureDetector.nextAnnouncements();

    nodeFailureDetector.announce("new", P9);
    assertThat(nodeFailureDetector.nextAnnouncements())
        .startsWith(new PeerAnnouncement(SELF.toString(), "new", P9));
  }

  @Test
  @DisplayName("a peer is announced repeatedly until stopAnnouncing is called")
  void repeatsAnnouncement() {
    var nodeFailureDetector = nodeFailureDetector();
    nodeFailureDetector.announce("kv", P9);
    nodeFailureDetector.announce("kv", P9);
    assertThat(nodeFailureDetector.nextAnnouncements()).hasSize(1);
    assertThat(nodeFailureDetector.nextAnnouncements()).hasSize(1);
    nodeFailureDetector.stopAnnouncing("kv", P9);
    assertThat(nodeFailureDetector.nextAnnouncements()).isEmpty();
  }

  @Test
  @DisplayName("after a pause of this node, the other nodes do not count as unreachable")
  void ownPauseMakesNoNodeUnreachable() {
    var nodeFailureDetector = nodeFailureDetector();
    nodeFailureDetector.subscribe(events::add);
    nodeFailureDetector.tick();
    nodeFailureDetector.onPong(NODE, new Pong(NODE.toString(), NODE_UID, nowNanos));

    advanceMillis(600);
    assertThat(nodeFailureDetector.uidOf(NODE)).contains(NODE_UID);
    nodeFailureDetector.tick();
    assertThat(events).containsExactly(new NodeEvent.Reachable(NODE, NODE_UID));

    // Without a pause, 400 ms of silence make the node unreachable.
    for (var i = 0; i < 4; i++) {
      advanceMillis(100);
      nodeFailureDetector.tick();
    }
    assertThat(events).endsWith(new NodeEvent.Unreachable(NODE));
    assertThat(nodeFailureDetector.uidOf(NODE)).isEmpty();
  }
}
