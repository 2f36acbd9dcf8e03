package io.pekkoraft.process;

import io.pekkoraft.FourEventLoops;
import io.pekkoraft.LongRun;
import io.pekkoraft.internal.placement.Placement;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import shop.RaftEntityShop;

/** Five processes whose products are {@code RaftEntity}s. */
@Processes
@FourEventLoops
@LongRun
class RaftEntityKillTest {
  @Test
  @DisplayName(
      "no sale is lost when all seed nodes are killed, two disks are lost, and a dead node is"
          + " replaced")
  void fiveNodes() throws Exception {
    try (var cluster = ShopCluster.create("raft-entities", RaftEntityShop.class, 8);
        var load = new Load(cluster)) {
      cluster.start(1, 2, 3, 4, 5);
      cluster.awaitBalanced();
      for (var round = 0; round < Integer.getInteger("process.rounds", 1); round++) {
        load.atFullSpeed(() -> cluster.kill(1, 2, 3));
        cluster.start(1, 2, 3);
        load.auditProducts();
      }

      // All replicas have the last sale, so the recovery must lose none.
      cluster.awaitBalanced();
      awaitReplicated(cluster);
      cluster.nodes(1, 2).forEach(ShopNode::wipe);
      cluster.poll(
          () -> cluster.node(3).admin("/raft/placement").json(),
          placement -> !placement.path("withoutQuorum").isEmpty());
      cluster.poll(
          () -> cluster.node(3).run("recover", "n1", "n2", "--yes"),
          outcome -> outcome.exitCode() == 0);
      load.auditProducts();
      cluster.awaitBalanced();

      load.atFullSpeed(() -> cluster.kill(5));
      ctlOnceAccepted(cluster, "declare-lost", "n5");
      cluster.start(6);
      cluster.awaitBalanced();
      load.atFullSpeed(() -> cluster.kill(4));
      load.auditProducts();
    }
  }

  private static void awaitReplicated(ShopCluster cluster) throws Exception {
    for (var group = 0; group < cluster.groups(); group++) {
      var path = "/raft/status?group=" + Placement.groupName(group);
      cluster.poll(
          () -> cluster.poll(() -> cluster.node(3).admin(path), ShopNode.Response::isOk).json(),
          status ->
              status.get("role").asText().equals("LEADER")
                  && status.findValues("matchIndex").stream()
                      .allMatch(status.get("lastIndex")::equals));
    }
  }

  /** These commands are refused until n3 has noticed that the nodes are gone. */
  private static void ctlOnceAccepted(ShopCluster cluster, String... arguments) throws Exception {
    cluster.poll(() -> cluster.node(3).ctl(arguments), outcome -> outcome.exitCode() == 0);
  }
}
