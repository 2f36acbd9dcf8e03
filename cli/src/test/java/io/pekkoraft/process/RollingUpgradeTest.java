package io.pekkoraft.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FourEventLoops;
import io.pekkoraft.LongRun;
import io.pekkoraft.mutants.NextRelease;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import shop.Shop;

/**
 * Tests rolling upgrades and rollbacks under load, in a cluster of real processes that mixes nodes
 * of the current code with nodes of the {@link NextRelease}.
 */
@Processes
@FourEventLoops
class RollingUpgradeTest {
  private static final String REFUSAL = "has format version " + NextRelease.VERSION;

  @Test
  @LongRun
  @DisplayName("under load, a release rolls forward and back until its upgrade is finalized")
  void forwardAndBack() throws Exception {
    try (var cluster = ShopCluster.create("upgrade", Shop.class, 3);
        var load = new Load(cluster)) {
      var next = NextRelease.compileTo(cluster.directory().resolve("next"));
      var upgraded = cluster.node(1);
      var rolling = cluster.node(3);
      cluster.nodes(1, 2).forEach(node -> node.classPath(next));
      cluster.start(1, 2, 3);
      load.awaitSales();

      restart(rolling, next);
      load.awaitSales();
      assertThat(upgraded.ctl("upgrade").exits(0).out())
          .contains("activates version " + NextRelease.VERSION);

      restart(rolling);
      cluster.awaitBalanced(); // The old build leads a group that the new one has written.
      load.awaitSales();
      assertThat(upgraded.ctl("upgrade", "finalize").err()).contains("Nothing was changed", "[n3]");

      restart(rolling, next);
      assertThat(NextRelease.hasNewEvent(rolling.dataDir())).isFalse();
      upgraded.ctl("upgrade", "finalize").exits(0);
      cluster.poll(() -> NextRelease.hasNewEvent(rolling.dataDir()), found -> found);

      // The old build runs neither as a new node nor on its former directory.
      var added = cluster.node(4);
      added.launch();
      assertThat(added.awaitExit()).isNotZero();
      assertThat(added.log()).content().contains("groups of this cluster. The cluster " + REFUSAL);
      rolling.stop();
      rolling.classPath();
      rolling.launch();
      assertThat(rolling.awaitExit()).isNotZero();
      assertThat(rolling.log()).content().contains(rolling.dataDir() + "] " + REFUSAL);
      load.audit();
    }
  }

  @Test
  @LongRun
  @DisplayName("under load, all nodes go to the next release, back, and forward for good")
  void wholeCluster() throws Exception {
    try (var cluster = ShopCluster.create("rehearsal", Shop.class, 3);
        var load = new Load(cluster)) {
      var next = NextRelease.compileTo(cluster.directory().resolve("next"));
      var first = cluster.node(1);
      cluster.start(1, 2, 3);
      load.awaitSales();

      roll(cluster, load, next);
      assertThat(first.ctl("upgrade").exits(0).out())
          .contains("activates version " + NextRelease.VERSION);

      roll(cluster, load);
      assertThat(NextRelease.hasNewEvent(first.dataDir())).isFalse();

      roll(cluster, load, next);
      first.ctl("upgrade", "finalize").exits(0);
      cluster.poll(() -> NextRelease.hasNewEvent(first.dataDir()), found -> found);
      load.audit();
    }
  }

  /** Restarts the nodes one by one on a build, as a rolling deployment does. */
  private static void roll(ShopCluster cluster, Load load, String... build) throws Exception {
    for (var node : cluster.nodes(1, 2, 3)) {
      restart(node, build);
      cluster.awaitBalanced();
      load.awaitSales();
    }
  }

  private static void restart(ShopNode node, String... build) throws Exception {
    node.stop();
    node.classPath(build);
    node.launch();
    node.awaitServing();
  }
}
