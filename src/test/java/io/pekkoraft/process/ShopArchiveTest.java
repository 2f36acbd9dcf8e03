package io.pekkoraft.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.Bytes;
import io.pekkoraft.S3Server;
import io.pekkoraft.backup.RestoreTarget;
import io.pekkoraft.backup.javadsl.Backups;
import io.pekkoraft.internal.common.util.EpochMicros;
import io.pekkoraft.internal.eventstore.Offsets;
import io.pekkoraft.internal.eventstore.RecordInput;
import io.pekkoraft.internal.eventstore.replica.StoredReplica;
import io.pekkoraft.internal.eventstore.rocksdb.RocksEngine;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import io.pekkoraft.tool.cli.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.regex.Pattern;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import shop.Shop;

/**
 * The reference application archives to S3 with the default settings. It runs with {@code
 * -Darchive.away=300}, the seconds of S3's outage.
 */
@Processes
@EnabledIfSystemProperty(named = "archive.away", matches = "\\d+")
class ShopArchiveTest {
  private static final Pattern AGE =
      Pattern.compile("(?m)^pekko_raft_archive_age_seconds\\S* (\\S+)");

  /** Of the alert RaftArchiveBehind, which AlertsTest shows to fire on such values. */
  private static final int ALERT_SECONDS = 60;

  @TempDir Path directory;

  @Test
  @DisplayName(
      "the archive outlasts an outage of S3 and kills, and after the loss of all disks restores"
          + " what the console has shown, and any earlier time")
  void disaster() throws Exception {
    try (var s3 = new S3Server(directory.resolve("s3"));
        var cluster = ShopCluster.create("archived", Shop.class, 4);
        var load = new Load(cluster)) {
      var location = s3.location("first");
      cluster.set("pekko.cluster.sharding.rebalance-interval = 1h"); // A rebalance drops requests.
      cluster.set("pekko-raft.archive.location = \"" + location + "\"");
      cluster
          .nodes(1, 2, 3)
          .forEach(
              node ->
                  s3.credentials.forEach(
                      (key, value) -> node.addJvmOption("-D" + key + "=" + value)));
      cluster.start(1, 2, 3);
      load.awaitSales();
      var first = awaitArchived(cluster);
      var failedSales = outage(s3, cluster, load);
      for (var victim : List.of(1, 2, 3)) {
        load.atFullSpeed(() -> cluster.kill(victim));
        awaitArchived(cluster);
        cluster.start(victim);
      }
      var last = Instant.now();
      var backup = directory.resolve("backup").toString();
      cluster.node(1).ctl("backup", backup).exits(0);
      awaitArchived(cluster);

      destroyAndRestore(cluster, load, s3);

      assertThat(Shell.run("backup", "verify", location).exits(0).out())
          .containsOnlyOnce("Restorable");
      var order = restoredEvents(backup, "--progress");
      for (var millis :
          new Random().longs(10, first.toEpochMilli(), last.toEpochMilli()).toArray()) {
        var time = Instant.ofEpochMilli(millis);
        var restored = restoredEvents(location, "--time=" + time);
        assertThat(restored)
            .isNotEmpty()
            .isEqualTo(order.headMap(Offsets.at(EpochMicros.of(time)), true));
        cluster.report("%s has %d of %d events", time, restored.size(), order.size());
      }
      assertThat(failedSales).isZero();
    }
  }

  /** Returns the number of sales that have failed meanwhile. */
  private static long outage(S3Server s3, ShopCluster cluster, Load load) throws Exception {
    var unanswered = load.unanswered();
    s3.kill();
    for (var seconds = 10; seconds <= Integer.getInteger("archive.away"); seconds += 10) {
      cluster.runFor(Duration.ofSeconds(10));
      if (seconds > ALERT_SECONDS + 20) {
        assertThat(age(cluster)).isGreaterThan(ALERT_SECONDS);
      }
    }
    cluster.report("the metric is %.0f s", age(cluster));
    s3.start();
    awaitArchived(cluster);
    cluster.poll(() -> age(cluster), age -> age < ALERT_SECONDS);
    load.awaitSales();
    cluster.report("%d sales have failed", load.unanswered() - unanswered);
    return load.unanswered() - unanswered;
  }

  private static void destroyAndRestore(ShopCluster cluster, Load load, S3Server s3)
      throws Exception {
    var soldBy = new TreeMap<Instant, Map<String, Long>>();
    var shown = Instant.MIN;
    var oldest = 0L;
    for (var end = Instant.now().plusSeconds(20); Instant.now().isBefore(end); ) {
      cluster.runFor(Duration.ofMillis(100));
      var sold = load.sold();
      soldBy.put(Instant.now(), sold);
      shown = shown(cluster);
      oldest = Math.max(oldest, shown.until(Instant.now(), ChronoUnit.MILLIS));
    }
    cluster.kill(1, 2, 3);
    var killed = Instant.now();
    var nodes = cluster.nodes(1, 2, 3);
    nodes.forEach(ShopNode::wipe);
    var target = RestoreTarget.of(nodes.stream().map(ShopNode::dataDir).toList());
    assertThatThrownBy(
            () ->
                Backups.restoreArchive(
                    s3.location("first"),
                    Optional.empty(),
                    target,
                    step -> {
                      if (step.fraction() > 0.9) {
                        throw new CancellationException();
                      }
                    }))
        .hasMessageContaining("resume");
    var restored =
        Backups.restoreArchive(s3.location("first"), Optional.empty(), target, step -> {})
            .backup()
            .time();
    cluster.report(
        "lost %s; the shown instant was at most %d ms old",
        Duration.between(restored, killed), oldest);
    assertThat(restored).isAfterOrEqualTo(shown).isAfter(killed.minusSeconds(15));

    load.rewindTo(soldBy.floorEntry(restored).getValue());
    cluster.set("pekko-raft.archive.location = \"" + s3.location("second") + "\"");
    cluster.start(1, 2, 3);
    load.audit();
    awaitArchived(cluster);
    cluster.kill(1, 2, 3);
  }

  private static double age(ShopCluster cluster) throws Exception {
    return Double.parseDouble(
        AGE.matcher(cluster.anyNode().admin("/metrics").body())
            .results()
            .findFirst()
            .orElseThrow()
            .group(1));
  }

  private static Instant shown(ShopCluster cluster) throws Exception {
    var newest =
        cluster
            .poll(() -> cluster.anyNode().admin("/raft/cluster"), ShopNode.Response::isOk)
            .json()
            .at("/archive/newest");
    return newest.isTextual() ? Instant.parse(newest.asText()) : Instant.EPOCH;
  }

  private static Instant awaitArchived(ShopCluster cluster) throws Exception {
    var now = Instant.now();
    var shown = cluster.poll(() -> shown(cluster), now::isBefore);
    cluster.report("archived after %s", Duration.between(now, Instant.now()));
    return shown;
  }

  /** The stored events by their offsets. */
  private NavigableMap<Long, Bytes> restoredEvents(String location, String option)
      throws IOException {
    var target = Files.createTempDirectory(directory, "restored");
    Shell.run("backup", "restore", location, target.toString(), option).exits(0);
    var events = new TreeMap<Long, Bytes>();
    try (var store = RocksEngine.openReadOnly(target.resolve(StorageEngine.DIRECTORY));
        var view = store.view()) {
      for (var replica : StoredReplica.listAll(store).values()) {
        view.scan(
            replica.range(),
            new byte[] {'e'},
            Optional.of(new byte[] {'f'}),
            (key, value) -> events.put(new RecordInput(value).number(), Bytes.wrap(value)) == null);
      }
    }
    return events;
  }
}
