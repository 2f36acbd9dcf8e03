package io.pekkoraft.process;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FourEventLoops;
import io.pekkoraft.TestMatrix;
import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.tool.cli.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import shop.Shop;

/**
 * Tests operational procedures, such as backups, rolling restarts, a restore and the draining of a
 * node. The tests share one cluster of real processes that runs the reference application (the
 * sample shop) under load.
 */
@Processes
@FourEventLoops
class ShopOperationsTest {
  private ShopCluster cluster;
  private Load load;
  private Catalog catalog;
  private Disaster disaster;

  /** Of the projection, on each node from its next start. */
  private int instances;

  @BeforeAll
  void start() throws Exception {
    cluster = ShopCluster.create("operations", Shop.class, TestMatrix.groups());
    // Pekko drops buffered requests when it rebalances a shard, which a backup must not be blamed
    // for.
    cluster.set("pekko.cluster.sharding.rebalance-interval = 1h");
    setInstances(2);
    load = new Load(cluster);
    disaster = new Disaster(cluster);
    cluster.start(1, 2, 3);
    catalog = Catalog.write(cluster);
  }

  @BeforeEach
  void serve() throws Exception {
    cluster.start(1, 2, 3);
    load.awaitSales();
  }

  @AfterAll
  void stop() {
    load.close();
    cluster.close();
  }

  /**
   * Cluster Bootstrap lets the lowest address form the cluster, so n1 has the singletons at first.
   */
  @Order(1)
  @ParameterizedTest(name = "n{0} is killed, n2 serves the backup")
  @ValueSource(ints = {1, 2})
  @DisplayName(
      "kill -9 during a backup loses no sale, keeps the view exact, and leaves a complete backup or"
          + " none")
  void killDuringBackup(int victim, @TempDir Path directory) throws Exception {
    var earlier = cluster.evictionsOf(victim);
    var first = directory.resolve("first");
    var backup =
        CompletableFuture.supplyAsync(
            () -> cluster.node(2).ctl("backup", first.toString(), "--rate=1"));
    awaitUntil(() -> backup.isDone() || Files.exists(first.resolve("manifest.json")));
    assertThat(backup).isNotDone();

    cluster.kill(victim);

    cluster.requireEviction(victim, Eviction.Reason.PROCESS_ENDED, earlier);
    load.awaitAnswers(cluster.node(3));
    if (await(backup).exitCode() == 0) {
      Shell.run("backup", "verify", first.toString()).exits(0);
    } else {
      assertThat(await(backup).err()).contains("The backup has failed");
      assertThat(first).doesNotExist();
    }
    load.audit();
    var second = directory.resolve("second").toString();
    cluster.node(3).ctl("backup", second, "--without-node=n" + victim).exits(0);
    Shell.run("backup", "verify", second).exits(0);
  }

  @Test
  @Order(2)
  @DisplayName(
      "a rolling restart to four instances that waits only for readiness, and loses a disk, loses"
          + " no sale and no quorum, keeps the view exact, and ends with balanced leaders")
  void rollingRestart() throws Exception {
    awaitInstances("0-511", "512-1023");
    setInstances(4);
    for (var number = 1; number <= 3; number++) {
      var node = cluster.node(number);
      var next = cluster.node(number % 3 + 1);
      node.stop();
      for (var running : cluster.nodes(1, 2, 3)) {
        if (running != node) {
          running.awaitServing();
        }
      }
      load.awaitSales(); // Each group has a quorum without the node.
      assertThat(next.ctl("may-stop", next.toString()).exits(1).out())
          .contains(node + " does not answer");
      if (number == 2) {
        node.wipe();
      }
      node.launch();
      cluster.poll(() -> node.admin("/health/ready"), ShopNode.Response::isOk);
      requireOwnReplicasOnly(node);
    }
    cluster.start(3);
    cluster.poll(() -> cluster.node(1).ctl("may-stop", "n2"), outcome -> outcome.exitCode() == 0);
    assertThat(cluster.node(1).ctl("may-stop", "n9").exits(1).err()).contains("[n1, n2, n3]");
    cluster.awaitBalanced();
    awaitInstances("0-255", "256-511", "512-767", "768-1023");
    load.audit();
  }

  @Test
  @Order(3)
  @DisplayName(
      "a rollout from four instances back to two keeps the view exact, although the last old node"
          + " is killed")
  void fewerInstances() throws Exception {
    if (instances != 4) {
      rollingRestart(); // This test runs alone.
      load.awaitSales();
    }

    setInstances(2);
    for (var number = 1; number <= 2; number++) {
      cluster.node(number).stop();
      cluster.start(number);
    }
    awaitInstances("0-255", "256-511", "512-767", "768-1023");
    load.atFullSpeed(() -> cluster.kill(3));

    awaitInstances("0-511", "512-1023");
    cluster.start(3);
    load.audit();
  }

  /**
   * Checks that a ready node runs its replicas, and that none is left on its former disk. A node
   * that has kept its disk is ready as soon as it reaches a quorum, so it may not have heard from
   * the third node yet, and may still list that node as down.
   */
  private static void requireOwnReplicasOnly(ShopNode node) throws Exception {
    var dataDirs =
        assertThat(node.admin("/raft/placement").json().get("dataDirs"))
            .as("the data directories that %s knows", node)
            .filteredOn(dataDir -> dataDir.get("replicas").asInt() > 0);
    dataDirs.extracting(it -> it.get("node").asText()).containsExactly("n1", "n2", "n3");
    dataDirs
        .filteredOn(it -> it.get("node").asText().equals(node.toString()))
        .extracting(it -> it.get("state").asText())
        .containsExactly("up");
  }

  private void setInstances(int count) {
    instances = count;
    cluster.set("shop.sales-instances = " + count);
  }

  /** Waits until the status of the projection has exactly these instances, and all of them run. */
  private void awaitInstances(String... keys) throws Exception {
    var expected = Stream.of(keys).map(key -> key + " running").toList();
    cluster.poll(
        () -> {
          var found = new ArrayList<String>();
          for (var it : cluster.admin("/raft/projections").json().at("/projections/0/instances")) {
            found.add(it.get("key").asText() + " " + it.get("state").asText());
          }
          return found;
        },
        expected::equals);
    cluster.report("the instances %s run", List.of(keys));
  }

  @Test
  @Order(4)
  @DisplayName(
      "no sale fails during a backup, and after the loss of all disks the archive restores what the"
          + " console has shown")
  void backupAndRestore(@TempDir Path backup) throws Exception {
    var before = load.sold();
    var unanswered = load.unanswered();
    cluster.node(1).ctl("backup", backup.toString(), "--rate=1").exits(0);
    assertThat(load.sold()).isNotEqualTo(before);
    load.auditProducts();
    assertThat(load.unanswered()).isEqualTo(unanswered);

    load.awaitSales();
    disaster.strike(load);

    catalog.audit();
  }

  @Test
  @Order(5)
  @DisplayName("a new node takes over the replicas of a node that is drained")
  void replaceNode() throws Exception {
    cluster.start(4);
    cluster.node(2).ctl("drain", "n1").exits(0);
    cluster.node(1).stop();
    cluster.node(2).stop(); // Now each quorum needs n4.

    load.audit();
    catalog.audit();
  }
}
