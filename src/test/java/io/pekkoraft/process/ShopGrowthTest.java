package io.pekkoraft.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.store.javadsl.RaftStore;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import shop.BulkShop;

/**
 * One group grows under a projection and an archive, and then a node is refilled. The long run is
 * {@code -Dprocess.events=10000000}.
 *
 * <p>The nodes have only the first-tier compiler, so their code is as fast at the first million as
 * at the last. The time that Pekko's own threads take for an event therefore shows the speed of the
 * machine, which drifts, and the report corrects the rate by it.
 */
@Processes
@EnabledOnOs(OS.LINUX)
class ShopGrowthTest {
  private static final long EVENTS = Long.getLong("process.events", 20_000);

  /** A smaller store neither fills RocksDB's cache, nor outgrows the log with default settings. */
  private static final boolean IS_LARGE = EVENTS >= 1_000_000;

  private static final int STEPS = IS_LARGE ? 20 : 8;
  private static final String GROUP = "--group=" + RaftStore.groupName(0);
  private static final Duration PATIENCE = Duration.ofMinutes(IS_LARGE ? 20 : 4);

  private ShopCluster cluster;
  private Deliveries deliveries;
  private Disaster archive;

  @BeforeAll
  void start() throws Exception {
    Jvm.archiveClasses();
    // docs/operations/disks.md advises this variable.
    var host = new Host(Host.LOOPBACK.ip(), List.of("env", "MALLOC_ARENA_MAX=2"));
    cluster = new ShopCluster("growth", BulkShop.class, 1, number -> host);
    cluster.set("pekko.cluster.sharding.rebalance-interval = 1h"); // A rebalance drops requests.
    if (IS_LARGE) {
      // The whole heap is resident from the start, so that only other memory can grow.
      for (var option : List.of("-Xms512m", "-Xmx512m", "-Xmn192m", "-XX:+AlwaysPreTouch")) {
        cluster.nodes(1, 2, 3).forEach(node -> node.addJvmOption(option));
      }
    } else {
      cluster.set("pekko-raft { snapshots.keep-size = 1 MiB, event-store.copy-rate = 2 MiB }");
    }
    deliveries = new Deliveries(cluster, IS_LARGE ? 1250 : 64);
    archive = new Disaster(cluster);
    cluster.start(1, 2, 3);
  }

  @AfterAll
  void stop() {
    cluster.close();
    deliveries.close();
  }

  @Test
  @Order(1)
  @DisplayName("heap, resident memory and open files level off while the store grows")
  void grow() throws Exception {
    var samples = new ArrayList<>(List.of(sample()));
    deliveries.start(Deliveries.CLIENTS, Duration.ZERO);
    for (var step = 1; step <= STEPS; step++) {
      var events = EVENTS * step / STEPS;
      deliveries.limit(events + EVENTS / STEPS); // The load goes on during a sample.
      deliveries.await(PATIENCE, () -> deliveries.stored() >= events);
      samples.add(sample());
      var stretch = new Stretch(samples.subList(step - 1, step + 1));
      cluster.report(
          "%s; %s; the archive is %.0f s behind", stretch, samples.get(step), archive.age());
    }
    deliveries.stop();

    if (IS_LARGE) {
      reportSlowdown(
          new Stretch(samples.subList(1, 4)), new Stretch(samples.subList(STEPS - 4, STEPS + 1)));
      requireLevel(samples, "resident memory, MiB", Footprint::residentMib, 64);
    }
    requireLevel(samples, "live heap, MiB", Footprint::heapMib, 16);
    requireLevel(samples, "open files except tables", Footprint::otherFiles, 16);
  }

  @Test
  @Order(2)
  @DisplayName(
      "a node that loses its disk under load is refilled although the leader is killed meanwhile,"
          + " and stocks and view are exact")
  void refill() throws Exception {
    deliveries.stop();
    deliveries.limit(Long.MAX_VALUE);
    deliveries.start(1, Duration.ofMillis(IS_LARGE ? 0 : 500));
    var emptied = cluster.node(leader() == cluster.node(3) ? 2 : 3);
    emptied.wipe();
    if (!IS_LARGE) {
      cluster.poll(
          () -> leader().ctl("snapshot", cluster.peerOf(leader()), GROUP),
          it -> it.exitCode() == 0);
    }
    var began = System.nanoTime();
    var before = deliveries.stored();
    emptied.launch();
    deliveries.await(PATIENCE, () -> copiedPercent(emptied) >= 30);

    // Until the leader is back, the group has no quorum, and the members may down themselves.
    cluster.nodes(1, 2, 3).forEach(ShopNode::supervise);
    var leader = leader();
    cluster.report(
        "%s has %d %% of its copy; the leader %s is killed",
        emptied, copiedPercent(emptied), leader);
    leader.kill();
    leader.launch();
    cluster.start(
        IntStream.of(1, 2, 3).filter(number -> cluster.node(number) != emptied).toArray());
    deliveries.await(PATIENCE, () -> emptied.admin("/health/ready").isOk() && isVoter(emptied));
    cluster.start(1, 2, 3);
    cluster.nodes(1, 2, 3).forEach(ShopNode::forbidExit);
    cluster.report(
        "%s is refilled after %d s, in which %d events were stored",
        emptied, secondsSince(began), deliveries.stored() - before);

    // The leader answers recoveries and queries, so the audit reads the copy.
    deliveries.await(
        PATIENCE,
        () ->
            leader() == emptied
                || leader().ctl("transfer", cluster.peerOf(emptied), GROUP).exitCode() == 0);
    var stored = deliveries.stored();
    deliveries.await(PATIENCE, () -> deliveries.stored() > stored);
    deliveries.audit();
    if (IS_LARGE) { // ShopOperationsTest has the short form.
      var audited = Instant.now();
      deliveries.await(PATIENCE, () -> archive.shown().isAfter(audited));
      cluster.report("all is archived");
    }
  }

  private static long secondsSince(long nanoTime) {
    return Duration.ofNanos(System.nanoTime() - nanoTime).toSeconds();
  }

  private static int copiedPercent(ShopNode node) throws InterruptedException {
    var response = node.get("/copied-percent");
    return response.isOk() ? Integer.parseInt(response.body()) : 0;
  }

  private boolean isVoter(ShopNode node) throws Exception {
    var status = cluster.admin("/raft/status?group=" + RaftStore.groupName(0)).json();
    return status.at("/configuration/voters").toString().contains('"' + cluster.peerOf(node) + '"');
  }

  private ShopNode leader() throws Exception {
    return cluster.leaderOf(RaftStore.groupName(0));
  }

  private record Sample(long nanoTime, long events, List<Footprint> nodes) {
    @Override
    public String toString() {
      return "heap %s MiB, resident %s MiB, open tables %s, other files %s"
          .formatted(
              each(Footprint::heapMib),
              each(Footprint::residentMib),
              each(Footprint::tables),
              each(Footprint::otherFiles));
    }

    private List<Long> each(ToLongFunction<Footprint> value) {
      return nodes.stream().map(value::applyAsLong).toList();
    }
  }

  private Sample sample() throws Exception {
    var nodes = new ArrayList<Footprint>();
    for (var node : cluster.nodes(1, 2, 3)) {
      nodes.add(Footprint.of(cluster, node));
    }
    return new Sample(System.nanoTime(), deliveries.stored(), nodes);
  }

  /** The time between consecutive samples. */
  private record Stretch(List<Sample> samples) {
    private Sample last() {
      return samples.get(samples.size() - 1);
    }

    private double events() {
      return Math.max(1, last().events() - samples.get(0).events());
    }

    double perSecond() {
      return 1e9 * events() / (last().nanoTime() - samples.get(0).nanoTime());
    }

    /** The processor time for an event on all nodes, in threads whose names begin thus. */
    double micros(String prefix) {
      var nanos = 0L;
      for (var i = 1; i < samples.size(); i++) {
        for (var node = 0; node < last().nodes().size(); node++) {
          nanos +=
              samples
                  .get(i)
                  .nodes()
                  .get(node)
                  .nanosSince(samples.get(i - 1).nodes().get(node), prefix);
        }
      }
      return nanos / 1e3 / events();
    }

    double pekkoMicros() {
      return micros("shop-pekko.");
    }

    @Override
    public String toString() {
      return ("events %d to %d: %.0f events/s in %.0f writes/s; an event takes %.0f us, of which"
              + " Pekko's threads %.0f, flushes and compactions %.0f, compilers %.0f")
          .formatted(
              samples.get(0).events(),
              last().events(),
              perSecond(),
              perSecond() / Deliveries.EVENTS_PER_WRITE,
              micros(""),
              pekkoMicros(),
              micros("rocksdb"),
              micros("C1 "));
    }
  }

  private void reportSlowdown(Stretch early, Stretch late) {
    var drift = late.pekkoMicros() / early.pekkoMicros();
    cluster.report("early: %s", early);
    cluster.report("late: %s", late);
    cluster.report(
        "late divided by early: rate %.2f, processor time %.2f, that of Pekko's threads %.2f."
            + " Corrected by the last: rate %.2f, processor time %.2f. %d writes had no answer",
        late.perSecond() / early.perSecond(),
        late.micros("") / early.micros(""),
        drift,
        late.perSecond() / early.perSecond() * drift,
        late.micros("") / early.micros("") / drift,
        deliveries.unanswered());
  }

  /**
   * On each node, the lowest of the last quarter may exceed the first half's highest by a slack.
   */
  private static void requireLevel(
      List<Sample> samples, String name, ToLongFunction<Footprint> value, long slack) {
    for (var node = 0; node < 3; node++) {
      var index = node;
      var series =
          samples.stream().map(sample -> value.applyAsLong(sample.nodes().get(index))).toList();
      assertThat(Collections.min(series.subList(STEPS - STEPS / 4 + 1, STEPS + 1)))
          .as("%s of n%d: %s", name, node + 1, series)
          .isLessThanOrEqualTo(Collections.max(series.subList(0, STEPS / 2 + 1)) + slack);
    }
  }
}
