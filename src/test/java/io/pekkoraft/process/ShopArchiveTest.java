package io.pekkoraft.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Programs;
import io.pekkoraft.S3Server;
import io.pekkoraft.TestMatrix;
import io.pekkoraft.admin.Bytes;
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
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import shop.Shop;

/**
 * The reference application archives to S3 with the default settings. It runs with {@code
 * -Darchive.away=300}, the seconds of S3's outage; the alert needs 200. {@link ShopOperationsTest}
 * has a short form.
 */
@Processes
@EnabledIfSystemProperty(named = "archive.away", matches = "\\d+")
class ShopArchiveTest {
  private static final int SCRAPE_SECONDS = 10;

  @TempDir Path directory;

  @Test
  @DisplayName(
      "the archive outlasts an outage of S3 and kills, and after the loss of all disks restores"
          + " what the console has shown, and any earlier time")
  void disaster() throws Exception {
    try (var s3 = new S3Server(directory.resolve("s3"));
        var cluster = ShopCluster.create("archived", Shop.class, TestMatrix.groups());
        var load = new Load(cluster)) {
      var disaster = new Disaster(cluster, s3::location);
      var location = disaster.location();
      cluster.set("pekko.cluster.sharding.rebalance-interval = 1h"); // A rebalance drops requests.
      cluster
          .nodes(1, 2, 3)
          .forEach(
              node ->
                  s3.credentials.forEach(
                      (key, value) -> node.addJvmOption("-D" + key + "=" + value)));
      cluster.start(1, 2, 3);
      load.awaitSales();
      var first = disaster.awaitArchived();
      var unanswered = load.unanswered();
      var ages = outage(s3, cluster, disaster);
      load.awaitSales();
      var failedSales = load.unanswered() - unanswered;
      cluster.report(
          "%d sales have failed, with %s sold; the metric was %s", failedSales, load.sold(), ages);
      for (var victim : List.of(1, 2, 3)) {
        load.atFullSpeed(() -> cluster.kill(victim));
        disaster.awaitArchived();
        cluster.start(victim);
      }
      var last = Instant.now();
      var backup = directory.resolve("backup").toString();
      cluster.node(1).ctl("backup", backup).exits(0);

      var lost = disaster.strike(load, Duration.ofSeconds(20));
      disaster.awaitArchived();
      cluster.kill(1, 2, 3);

      assertThat(Shell.run("backup", "verify", location).exits(0).out())
          .containsOnlyOnce("Restorable");
      var order = restoredEvents(backup, "--progress");
      for (var millis :
          new Random().longs(10, first.toEpochMilli(), last.toEpochMilli()).toArray()) {
        var time = Instant.ofEpochMilli(millis);
        var restored = restoredEvents(location, "--time=" + time);
        assertThat(restored).isNotEmpty().isEqualTo(order.headMap(restored.lastKey(), true));
        assertThat(timestampOf(restored.lastEntry().getValue())).isLessThanOrEqualTo(millis);
        assertThat(order.tailMap(restored.lastKey(), false).values())
            .allMatch(event -> timestampOf(event) > millis);
        cluster.report("%s has %d of %d events", time, restored.size(), order.size());
      }
      requireAlertUntilLast(ages);
      assertThat(lost).isLessThan(Duration.ofSeconds(15));
      assertThat(failedSales).isZero();
    }
  }

  /** Returns the values of the metric; the last is from after the outage. */
  private static List<Double> outage(S3Server s3, ShopCluster cluster, Disaster disaster)
      throws Exception {
    var ages = new ArrayList<Double>();
    s3.kill();
    while (ages.size() * SCRAPE_SECONDS < Integer.getInteger("archive.away")) {
      cluster.runFor(Duration.ofSeconds(SCRAPE_SECONDS));
      ages.add(disaster.age());
    }
    s3.start();
    disaster.awaitArchived();
    cluster.runFor(Duration.ofSeconds(SCRAPE_SECONDS));
    ages.add(disaster.age());
    return ages;
  }

  /** Lets Prometheus apply our rules to the values. */
  private void requireAlertUntilLast(List<Double> ages) throws IOException {
    var test =
        """
        rule_files: [%s]
        evaluation_interval: %ds
        tests:
          - interval: %<ds
            input_series: [{series: '%s{job="shop"}', values: %s}]
            promql_expr_test:
              - expr: count(%s)
                eval_time: %ds
                exp_samples: [{labels: '{}', value: 1}]
              - expr: count(%5$s)
                eval_time: %ds
                exp_samples: []
        """
            .formatted(
                Path.of("ops/prometheus/alerts.yaml").toAbsolutePath(),
                SCRAPE_SECONDS,
                Disaster.METRIC,
                ages.stream().map(String::valueOf).collect(Collectors.joining(" ")),
                "ALERTS{alertname='RaftArchiveBehind',alertstate='firing'}",
                (ages.size() - 2) * SCRAPE_SECONDS,
                (ages.size() - 1) * SCRAPE_SECONDS);
    var file = Files.writeString(directory.resolve("alert.yaml"), test);
    Host.run(
        Programs.require("prometheus", "promtool").toString(), "test", "rules", file.toString());
  }

  private static long timestampOf(Bytes event) {
    var in = new RecordInput(event.array());
    in.number();
    return in.event().timestamp();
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
