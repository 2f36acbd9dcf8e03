package io.pekkoraft.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FreePorts;
import io.pekkoraft.LongRun;
import io.pekkoraft.TestMatrix;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import shop.Shop;

/**
 * Tests with real processes that two of three nodes can bootstrap the cluster again after all nodes
 * were killed and given new addresses, although Cluster Bootstrap is configured to require three
 * contact points. {@code FoundingScenarios} covers the same case in the simulator, as part of every
 * build.
 */
@Processes
@LongRun
class ShopFoundingTest {
  @Test
  @DisplayName("two of three nodes that return with new addresses serve, and the third joins them")
  void newAddresses() throws Exception {
    try (var cluster = ShopCluster.create("founding", Shop.class, TestMatrix.groups())) {
      cluster.start(1, 2, 3);
      cluster.poll(
          () -> cluster.node(1).post("/products/tea/receive/7", ""), ShopNode.Response::isOk);
      var stock = cluster.poll(() -> cluster.node(1).get("/products/tea"), ShopNode.Response::isOk);

      cluster.kill(1, 2, 3);
      cluster
          .nodes(1, 2, 3)
          .forEach(node -> node.set("pekko.remote.artery.canonical.port = " + FreePorts.next()));
      cluster.start(2, 3);

      assertThat(cluster.poll(() -> cluster.node(2).get("/products/tea"), ShopNode.Response::isOk))
          .isEqualTo(stock);
      var status = cluster.node(2).ctl("status").out();
      cluster.report("%s", status);
      assertThat(status)
          .contains("1 of 3 nodes is down: n1")
          .containsPattern("n1 +none ")
          .containsPattern("n2 +member ")
          .doesNotContain("a new Pekko Cluster replaces that cluster");
      cluster.start(1);
      cluster.poll(
          () -> cluster.node(1).ctl("status").out(),
          out -> out.startsWith("All groups are available"));
    }
  }
}
