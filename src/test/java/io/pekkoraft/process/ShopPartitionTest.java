package io.pekkoraft.process;

import io.pekkoraft.FourEventLoops;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import shop.Shop;

/** The reference application on a network that drops packets silently. */
@Processes
@FourEventLoops
class ShopPartitionTest {
  @Test
  @DisplayName(
      "when the oldest node is cut off, it ends, the others sell on, and the view stays exact")
  void partition() throws Exception {
    Network.runIsolated(ShopPartitionTest.class);
  }

  public static void main(String[] args) throws Exception {
    var network = new Network();
    try (var cluster = new ShopCluster("partition", Shop.class, 4, network::addHost);
        var load = new Load(cluster)) {
      cluster.start(1, 2, 3);
      load.audit();

      load.atFullSpeed(() -> network.cut(cluster.nodes(1), cluster.nodes(2, 3)));
      cluster.node(1).awaitExit();
      load.audit();

      network.heal();
      cluster.start(1);
      cluster.node(2).stop(); // Now each quorum needs n1.
      load.audit();
    }
  }
}
