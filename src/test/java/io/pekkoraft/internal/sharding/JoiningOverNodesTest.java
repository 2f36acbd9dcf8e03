package io.pekkoraft.internal.sharding;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.ConnectedNodes;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.remote.RARP;
import org.apache.pekko.remote.transport.ThrottlerTransportAdapter;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that nodes can join or rejoin the cluster while other nodes are unreachable. */
class JoiningOverNodesTest {
  private static final String SETTINGS =
      """
      pekko-raft.sharding { groups = 4, down-unreachable-after = 500ms }
      pekko.remote.artery.advanced.test-mode = on
      """
          + ConnectedNodes.OVER_ARTERY; // Artery's test mode lets the test cut all connections.

  /** The name of Pekko's throttle mode that drops all messages. */
  private static final String DISCONNECTED = "Blackhole$";

  /** The name of Pekko's throttle mode that delivers all messages. */
  private static final String CONNECTED = "Unthrottled$";

  @TempDir private Path directory;

  private ClusterNodes startThree() throws Exception {
    return startThree(SETTINGS);
  }

  private ClusterNodes startThree(String settings) throws Exception {
    var nodes = new ClusterNodes(directory, settings);
    nodes.startThree();
    nodes.initAll();
    return nodes;
  }

  @Test
  @DisplayName(
      "two crashed nodes can rejoin one at a time, the first while the second is still unreachable")
  void rejoins() throws Exception {
    try (var nodes = startThree()) {
      nodes.depositInEachAccount("n1", 1);
      nodes.kill("n3");
      nodes.kill("n2");

      nodes.start("n2");
      await(nodes.init("n2"));
      nodes.depositInEachAccount("n1", 2);
      nodes.depositInEachAccount("n2", 3);

      nodes.start("n3");
      await(nodes.init("n3"));
      nodes.depositInEachAccount("n3", 4);
      nodes.kill("n1"); // n2 and n3 are a majority.
      nodes.depositInEachAccount("n3", 5);
    }
  }

  @Test
  @DisplayName("a restarted node starts its peers even if the oldest node has crashed meanwhile")
  void startsPeersAfterCoordinatorCrash() throws Exception {
    try (var nodes = startThree()) {
      nodes.depositInEachAccount("n1", 1);
      nodes.kill("n3");
      nodes.start("n3");
      nodes.awaitUp("n3");
      nodes.kill("n1"); // n1 ran the shard coordinator.
      await(nodes.init("n3"));
      nodes.depositInEachAccount("n3", 2);
    }
  }

  @Test
  @Timeout(180)
  @DisplayName(
      "a restarted node starts its peers while another node is unreachable and is not downed")
  void startsPeersWithMajority() throws Exception {
    try (var nodes = startThree(SETTINGS + "\npekko-raft.sharding.down-unreachable-after = 1h")) {
      nodes.depositInEachAccount("n1", 1);
      nodes.kill("n3");
      nodes.start("n3");
      nodes.awaitUp("n3");
      nodes.kill("n2"); // The shard coordinator on n1 has to continue with two of three members.
      await(nodes.init("n3"));
      nodes.depositInEachAccount("n3", 2);
    }
  }

  @Test
  @Timeout(180)
  @DisplayName("a restarted node starts its peers without waiting for the down-removal-margin")
  void startsPeersWithinRemovalMargin() throws Exception {
    try (var nodes = startThree(SETTINGS + "\npekko.cluster.down-removal-margin = 1h")) {
      nodes.depositInEachAccount("n1", 1);
      setNetwork(nodes, "n3", DISCONNECTED); // A crashed node can't report that its actors stop.
      nodes.kill("n3");
      nodes.start("n3");
      await(nodes.init("n3"));
      nodes.kill("n2");
      nodes.depositInEachAccount("n3", 2);
    }
  }

  @Test
  @DisplayName("a node with the disk of a crashed node can join under another address")
  void joinsUnderAnotherAddress() throws Exception {
    try (var nodes = startThree()) {
      nodes.depositInEachAccount("n1", 1);
      nodes.kill("n3");
      awaitUnreachableCount(nodes, "n1", 1); // Only one node may use a disk at a time.
      nodes.start("elsewhere", directory.resolve("n3"));
      await(nodes.init("elsewhere"));
      assertThat(nodes.address("elsewhere")).isNotEqualTo(nodes.address("n3"));
      nodes.depositInEachAccount("elsewhere", 2);
      nodes.kill("n1");
      nodes.depositInEachAccount("elsewhere", 3);
    }
  }

  @Test
  @DisplayName("a node with an empty disk can join while the node that it replaces is unreachable")
  void joinsWithEmptyDisk() throws Exception {
    try (var nodes = startThree()) {
      nodes.kill("n3");
      nodes.start("empty");
      await(nodes.init("empty"));
      nodes.depositInEachAccount("empty", 1);
    }
  }

  @Test
  @DisplayName(
      "a disconnected node is downed when another node waits to join, and can rejoin after a"
          + " restart")
  void downedForJoiningNode() throws Exception {
    try (var nodes = startThree()) {
      nodes.depositInEachAccount("n1", 1);
      setNetwork(nodes, "n3", DISCONNECTED);
      nodes.kill("n2");
      nodes.start("n2");
      await(nodes.init("n2"));
      nodes.depositInEachAccount("n2", 2);

      setNetwork(nodes, "n3", CONNECTED);
      await(nodes.system("n3").getWhenTerminated());
      nodes.kill("n3");
      nodes.start("n3");
      await(nodes.init("n3"));
      nodes.depositInEachAccount("n3", 3);
    }
  }

  @Test
  @DisplayName(
      "a disconnected node is not downed if no node waits to join, and continues after"
          + " reconnection")
  void notDownedWithoutJoiningNode() throws Exception {
    try (var nodes = startThree()) {
      setNetwork(nodes, "n3", DISCONNECTED);
      awaitUnreachableCount(nodes, "n1", 1);
      nodes.depositInEachAccount("n1", 1);
      // Keeps n3 disconnected for longer than down-unreachable-after.
      var begin = System.nanoTime();
      while (System.nanoTime() - begin < Duration.ofSeconds(3).toNanos()) {
        nodes.deposit("n1", "e0");
      }

      setNetwork(nodes, "n3", CONNECTED);
      awaitUnreachableCount(nodes, "n1", 0);
      nodes.depositInEachAccount("n3", 2);
      assertThat(nodes.system("n3").getWhenTerminated().toCompletableFuture()).isNotDone();
      assertThat(Cluster.get(nodes.system("n1")).state().getMembers())
          .hasSize(3)
          .allMatch(member -> member.status() == MemberStatus.up());
    }
  }

  private static void awaitUnreachableCount(ClusterNodes nodes, String node, int count)
      throws Exception {
    var cluster = Cluster.get(nodes.system(node));
    awaitValue(() -> cluster.state().getUnreachable(), unreachable -> unreachable.size() == count);
  }

  /** Cuts or restores the network between a node and all others. */
  @SuppressWarnings("deprecation") // The commands to the transport are in a deprecated API.
  private static void setNetwork(ClusterNodes nodes, String node, String mode) throws Exception {
    var transport = ((RARP) RARP.get(nodes.system(node))).provider().transport();
    var adapterClassName = ThrottlerTransportAdapter.class.getName();
    var direction =
        (ThrottlerTransportAdapter.Direction) scalaObject(adapterClassName + "$Direction$Both$");
    var throttle =
        (ThrottlerTransportAdapter.ThrottleMode) scalaObject(adapterClassName + "$" + mode);
    for (var other : List.of("n1", "n2", "n3")) {
      if (!other.equals(node)) {
        transport.managementCommand(
            new ThrottlerTransportAdapter.SetThrottle(nodes.address(other), direction, throttle));
      }
    }
  }

  /**
   * Looks up a nested Scala {@code object} by reflection, because Java source can't refer to it.
   */
  private static Object scalaObject(String name) throws ReflectiveOperationException {
    return Class.forName(name).getField("MODULE$").get(null);
  }
}
