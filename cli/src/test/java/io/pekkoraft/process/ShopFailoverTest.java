package io.pekkoraft.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.pekkoraft.LongRun;
import io.pekkoraft.Marker;
import io.pekkoraft.S3Server;
import io.pekkoraft.internal.recovery.objectstore.ObjectStores;
import io.pekkoraft.tool.cli.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import shop.LockingShop;

/**
 * Tests the failover procedures of {@code docs/operations/disaster-recovery.md} with real
 * processes. The test uses two regions of three nodes each, and keeps their archives (continuous
 * backups) on an S3 server. The event stores of the two regions have different numbers of Raft
 * groups.
 */
@Processes
@LongRun
class ShopFailoverTest {
  private final Marker erased = Marker.random();
  private final Marker kept = Marker.random();
  private S3Server s3;
  private ShopCluster east;
  private ShopCluster west;
  private Load load;
  private StandbyNodes standby;

  /** One of the clusters that run in a region, one after another. */
  private record Cluster(ShopCluster region, String name, String archive) {
    List<ShopNode> nodes() {
      return region.nodes(1, 2, 3);
    }

    Shell.Outcome ctl(String... arguments) {
      return region.node(1).ctl(arguments);
    }

    Path tokenFile() {
      return region.directory().resolve("tokens-" + name);
    }

    LongSummaryStatistics tokens() throws IOException {
      var lines = Files.exists(tokenFile()) ? Files.readAllLines(tokenFile()) : List.<String>of();
      return lines.stream().mapToLong(Long::parseLong).summaryStatistics();
    }
  }

  @AfterEach
  void stopProcesses() throws Exception {
    for (var resource : new AutoCloseable[] {load, standby, east, west, s3}) {
      if (resource != null) {
        resource.close();
      }
    }
  }

  @Test
  @DisplayName(
      "a failover that is abandoned, a second one and a failback lose no sale, never leave two"
          + " clusters that accept writes, and bring no erased data back")
  void failOverAndBack(@TempDir Path s3Directory) throws Exception {
    s3 = new S3Server(s3Directory);
    east = region("east", /* groups= */ 1);
    west = region("west", /* groups= */ 2);
    load = new Load(east);
    var first = start(east, "first");
    store("ann", erased);
    store("bob", kept);
    load.awaitSales();

    follow(first, west);
    var refusal = Shell.run("backup", "promote", first.archive()).exits(1);
    assertThat(refusal.err()).contains("not promoted", "no final segment");
    promote(first, west);
    var abandoned = start(west, "abandoned");
    var soldByFirst = load.sold();
    sendClients(first, abandoned);
    abandon(abandoned, first, soldByFirst);

    follow(first, west);
    erase(first, "ann");
    promote(first, west);
    requireErasedFromDisks(west);
    var second = start(west, "second");
    sendClients(first, second);
    assertThat(second.tokens().getMin()).isGreaterThan(abandoned.tokens().getMax());
    stop(first);
    assertThat(erased.filesIn(downloadArchive(first)))
        .as("what the former archive keeps")
        .isNotEmpty();

    first.nodes().forEach(ShopNode::wipe);
    follow(second, east);
    promote(second, east);
    requireErasedFromDisks(east);
    var third = start(east, "third");
    sendClients(second, third);
    stop(second);

    load.audit();
    assertThat(stockOf("ann")).isZero();
    assertThat(stockOf("bob")).isPositive();
    east.poll(() -> east.admin("/raft/cluster").json().path("lastBackup"), JsonNode::isObject);
    stop(third);
    for (var cluster : List.of(second, third)) {
      requireErasedFromDisks(cluster.region());
      var archive = downloadArchive(cluster);
      assertThat(erased.filesIn(archive)).as("the erased text").isEmpty();
      assertThat(kept.filesIn(archive)).as("the text that is kept").isNotEmpty();
    }
  }

  private ShopCluster region(String name, int groups) throws Exception {
    var region = ShopCluster.create("failover-" + name, LockingShop.class, groups);
    region.set("pekko-raft.archive.interval = 1s");
    region.set("pekko-raft.downing.lease = 30s"); // The other region starts on the same cores.
    region.set("shop.sales-instances = 2");
    region.nodes(1, 2, 3).forEach(node -> s3.jvmOptions().forEach(node::addJvmOption));
    return region;
  }

  /** Starts the nodes of a region with a new archive. */
  private Cluster start(ShopCluster region, String name) throws Exception {
    var cluster = new Cluster(region, name, s3.location(name));
    region.set("pekko-raft.archive.location = \"" + cluster.archive() + "\"");
    region.set("shop.tokens = \"" + cluster.tokenFile() + "\"");
    region.start(1, 2, 3);
    return cluster;
  }

  private static void stop(Cluster cluster) throws IOException {
    cluster.nodes().forEach(ShopNode::withdraw);
    cluster.region().signal("TERM", 1, 2, 3);
    cluster.nodes().forEach(ShopNode::awaitExit);
    cluster.region().report("the tokens of %s: %s", cluster.name(), cluster.tokens());
  }

  private void store(String product, Marker note) throws Exception {
    east.poll(
        () -> east.anyNode().post("/products/" + product + "/receive/1", note.text()),
        ShopNode.Response::isOk);
  }

  private long stockOf(String product) throws Exception {
    var response =
        east.poll(() -> east.anyNode().get("/products/" + product), ShopNode.Response::isOk);
    return response.json().get("units").asLong();
  }

  /** "Start a standby". Returns when the standby has all that was acknowledged before this call. */
  private void follow(Cluster source, ShopCluster target) throws Exception {
    var began = Instant.now();
    standby =
        new StandbyNodes(
            target, source.archive(), target.groups(), ShopNode::dataDir, s3.jvmOptions());
    source.region().poll(() -> standby.hasWritesUntil(began), Boolean::booleanValue);
    assertThat(Shell.run("backup", "standby", source.archive(), "--max-lag=1m").exits(0).out())
        .contains("All nodes follow the archive.");
    awaitLock(source);
    load.awaitSales();
    target.report("the standby follows %s", source.name());
  }

  private static void awaitLock(Cluster cluster) throws Exception {
    var before = cluster.tokens().getCount();
    cluster.region().poll(cluster::tokens, tokens -> tokens.getCount() > before);
  }

  /** Steps 3 and 5 of {@code docs/journal/erasure.md}. */
  private static void erase(Cluster cluster, String product) {
    var id = "Product|" + product;
    assertThat(
            cluster
                .ctl("erase", id, "--yes", "--wait=120", "--confirm-deleted=sales")
                .exits(0)
                .out())
        .contains("All nodes have erased");
    cluster.ctl("request-base").exits(0);
    cluster.region().report("%s is erased", product);
  }

  /** Steps 2 and 3 of "Fail over as planned", while all clients have a sale in flight. */
  private void promote(Cluster former, ShopCluster target) throws Exception {
    load.atFullSpeed(
        () -> assertThat(former.ctl("close").exits(0).out()).contains("is closed for writes"));
    former.region().report("%s is closed", former.name());
    assertThat(standby.promote().out())
        .contains("on 3 nodes", "No acknowledged write is lost.", "groups = " + target.groups())
        .doesNotContain("two clusters");
    assertThat(Shell.run("backup", "standby", former.archive()).exits(0).out())
        .contains("The standby was promoted.");
    target.report("the standby is promoted");
  }

  /**
   * Step 5 of "Fail over as planned". The clients have kept trying the former cluster until now, so
   * the successor would lack any sale that the former one has acknowledged since it was closed.
   */
  private void sendClients(Cluster former, Cluster successor) throws Exception {
    load.moveTo(successor.region());
    load.awaitSales();
    assertThat(former.ctl("open").exits(1).err()).contains("promoted");
    requireNoWrites(former);
    for (var node : former.nodes()) {
      former.region().poll(() -> node.admin("/health/ready").status(), status -> status == 503);
    }
    awaitLock(successor);
    assertThat(successor.tokens().getMin())
        .as("the first fencing token of %s", successor.name())
        .isGreaterThan(former.tokens().getMax());
    successor.region().report("%s has taken over from %s", successor.name(), former.name());
  }

  /** The writes run side by side, because each fails only after its timeout. */
  private static void requireNoWrites(Cluster cluster) throws Exception {
    var threads = Executors.newCachedThreadPool();
    try {
      var writes =
          cluster.nodes().stream()
              .<Callable<ShopNode.Response>>map(
                  node -> () -> node.post("/products/late-" + node + "/receive/1", ""))
              .toList();
      for (var response : threads.invokeAll(writes)) {
        assertThat(response.get().isOk()).as("%s accepts a write", cluster.name()).isFalse();
      }
    } finally {
      threads.shutdownNow();
    }
  }

  /** Steps 1 to 3 of "Abandon a failover". Only the sales of the promoted cluster may be lost. */
  private void abandon(Cluster promoted, Cluster former, Map<String, Long> soldByFormer)
      throws Exception {
    load.rewindTo(soldByFormer);
    stop(promoted);
    var opened = former.ctl("open", "--force").exits(0);
    assertThat(opened.out()).contains("The cluster accepts writes.");
    assertThat(opened.err()).contains("can't stop the promoted cluster");
    load.moveTo(former.region());
    load.awaitSales();

    // An operator who skips step 3 must not get the standby that lacks these sales.
    former.ctl("close").exits(0);
    assertThat(Shell.run("backup", "promote", former.archive()).exits(1).err())
        .contains("was abandoned");
    assertThat(Shell.run("backup", "standby", former.archive(), "--max-lag=1m").exits(1).out())
        .contains("was abandoned");
    former.ctl("open").exits(0);

    promoted.nodes().forEach(ShopNode::wipe);
    try (var archive = ObjectStores.at(former.archive())) {
      archive.list("standby/").keySet().forEach(archive::delete);
    }
    former.region().report("the failover is abandoned");
  }

  private void requireErasedFromDisks(ShopCluster region) throws IOException {
    for (var node : region.nodes(1, 2, 3)) {
      assertThat(erased.filesIn(node.dataDir())).as("the erased text").isEmpty();
      assertThat(kept.filesIn(node.dataDir())).as("the text that %s keeps", node).isNotEmpty();
    }
  }

  /** Copies all objects of a stopped cluster's archive into a directory. */
  private static Path downloadArchive(Cluster cluster) throws IOException {
    var directory = cluster.region().directory().resolve("data/archive-" + cluster.name());
    try (var archive = ObjectStores.at(cluster.archive())) {
      for (var name : archive.list("").keySet()) {
        var file = directory.resolve(name);
        Files.createDirectories(file.getParent());
        Files.write(file, archive.get(name).orElseThrow());
      }
    }
    return directory;
  }
}
