package io.pekkoraft.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FreePorts;
import java.sql.DriverManager;
import org.h2.tools.Server;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import shop.Shop;

/**
 * The view is in a database that outlives the nodes, so the projection continues from stored
 * offsets.
 */
@Processes
class ShopKillTest {
  @Test
  @DisplayName("kill -9 of one node and of all nodes loses no sale, and the view stays exact")
  void kills() throws Exception {
    System.setProperty("h2.bindAddress", "127.0.0.1");
    var database = Server.createTcpServer("-tcpPort", Integer.toString(FreePorts.next())).start();
    try (var view = DriverManager.getConnection("jdbc:h2:mem:kills");
        var cluster = ShopCluster.create("kills", Shop.class, 16);
        var load = new Load(cluster)) {
      cluster.set(
          "shop.database = \"jdbc:h2:tcp://127.0.0.1:%d/mem:kills\"".formatted(database.getPort()));
      cluster.start(1, 2, 3);
      var catalog = Catalog.write(cluster);
      load.audit();
      assertThat(view.createStatement().executeQuery("SELECT * FROM sales").next()).isTrue();

      for (var round = 0; round < Integer.getInteger("process.rounds", 1); round++) {
        var victim = 1 + round % 3;
        load.atFullSpeed(() -> cluster.kill(victim));
        cluster.start(victim);
        load.audit();

        load.atFullSpeed(() -> cluster.kill(1, 2, 3));
        cluster.start(1, 2, 3);
        catalog.audit();
        load.audit();
      }
    } finally {
      database.stop();
    }
  }
}
