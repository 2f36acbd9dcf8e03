package io.pekkoraft.demo;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The ticket office under load, while nodes are added and its initial nodes are stopped
 * permanently. {@code -Dnodes.seconds=600} adds ten minutes of random faults.
 */
@Timeout(1800)
class GrowingClusterTest {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final long SEED = Long.getLong("nodes.seed", System.nanoTime());
  private static final long FAULT_SECONDS = Long.getLong("nodes.seconds", 0);
  private static final int GROUPS = Integer.getInteger("nodes.groups", 12);

  /** How long the latency is measured before groups move. Use 30 s for reliable figures. */
  private static final long BASELINE_SECONDS = Long.getLong("nodes.baseline-seconds", 1);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  /**
   * The poll interval while the latency of requests is measured. Each poll makes all nodes report
   * their state, so frequent polls would themselves delay requests.
   */
  private static final Duration SLOW_POLL_INTERVAL = Duration.ofSeconds(3);

  private static final String[] SETTINGS =
      Stream.concat(
              Stream.of(DemoProcess.LONG_TIMEOUTS),
              Stream.of(
                  // When six processes start, a pause of seconds must not look like a failure.
                  "-Dpekko-raft.node.unreachable-after=15s",
                  "-Dpekko-raft.election-timeout.min=4s",
                  "-Dpekko-raft.election-timeout.max=8s",
                  "-Dpekko-raft.sharding.groups=" + GROUPS))
          .toArray(String[]::new);

  @TempDir private Path data;

  private static JsonNode placement(NodeCluster cluster, String node) throws InterruptedException {
    try {
      return JSON.readTree(
          cluster.send(node, "GET", "/raft/placement", "", Duration.ofSeconds(5)).body());
    } catch (IOException e) {
      return JSON.missingNode();
    }
  }

  private static Duration await(
      NodeCluster cluster, String node, String description, Predicate<JsonNode> condition)
      throws InterruptedException {
    return await(cluster, node, description, condition, POLL_INTERVAL);
  }

  private static Duration await(
      NodeCluster cluster,
      String node,
      String description,
      Predicate<JsonNode> condition,
      Duration pollInterval)
      throws InterruptedException {
    var began = System.nanoTime();
    for (var now = placement(cluster, node); !condition.test(now); now = placement(cluster, node)) {
      assertThat(System.nanoTime() - began)
          .as("waiting until %s; placement: %s%n%s", description, now, cluster.logs())
          .isLessThan(TIMEOUT.toNanos());
      TimeUnit.NANOSECONDS.sleep(pollInterval.toNanos());
    }
    var took = Duration.ofNanos(System.nanoTime() - began);
    System.out.println(description + " after " + took.toMillis() + " ms");
    return took;
  }

  private static List<JsonNode> storesThatAre(JsonNode placement, String state) {
    return StreamSupport.stream(placement.path("stores").spliterator(), false)
        .filter(store -> store.path("state").asText().equals(state))
        .toList();
  }

  private static boolean isBalanced(JsonNode placement, int nodes) {
    var stores = storesThatAre(placement, "up");
    var replicas = stores.stream().mapToInt(store -> store.path("replicas").asInt());
    var leaders = stores.stream().mapToInt(store -> store.path("leaders").asInt());
    var allReplicas = replicas.summaryStatistics();
    var allLeaders = leaders.summaryStatistics();
    return stores.size() == nodes
        && placement.path("balanced").asBoolean()
        && allReplicas.getMax() - allReplicas.getMin() <= 1
        && allLeaders.getMax() - allLeaders.getMin() <= 1
        && allLeaders.getSum() == GROUPS;
  }

  /** Whether a move is running, or more stores than the three initial ones have replicas. */
  private static boolean hasMoveBegun(JsonNode placement) {
    return !placement.path("moves").isEmpty()
        || storesThatAre(placement, "up").stream()
                .filter(store -> store.path("replicas").asInt() > 0)
                .count()
            > 3;
  }

  private static void post(NodeCluster cluster, String node, String action, String body)
      throws Exception {
    var path = "/raft/placement/" + action;
    var response = cluster.send(node, "POST", path, body, Duration.ofSeconds(30));
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
  }

  @Test
  @DisplayName(
      "three nodes are added and the three initial nodes are stopped permanently, while each"
          + " request is answered and each seat is sold once")
  void replacesAllInitialNodes() throws Exception {
    try (var cluster = new NodeCluster(data, SETTINGS)) {
      cluster.startAll("--sharding");
      await(cluster, "n1", "three nodes are balanced", now -> isBalanced(now, 3));
      var load = new SeatLoad(cluster, SEED, Duration.ofSeconds(30));

      TimeUnit.SECONDS.sleep(BASELINE_SECONDS); // The JIT compilers are busy at first.
      printBaselineP99("before nodes are added", load);
      var whileAdding = addNodes(cluster, load, List.of("n4", "n5", "n6"));
      if (FAULT_SECONDS > 0) {
        injectRandomFaults(cluster);
      }

      printBaselineP99("before the drain", load);
      for (var id : List.of("n1", "n2", "n3")) {
        post(cluster, "n4", "drain", "{\"node\": \"" + id + "\"}");
      }
      await(
          cluster,
          "n4",
          "n1 to n3 are drained",
          now -> storesThatAre(now, "drained").size() == 3,
          SLOW_POLL_INTERVAL);
      var whileDraining = load.takeLatencies();
      printP99("while groups move off the initial nodes", whileDraining);
      printP99(
          "while groups move, in both periods",
          Stream.concat(whileAdding.stream(), whileDraining.stream()).toList());
      for (var id : List.of("n1", "n2", "n3")) {
        cluster.stopPermanently(id);
      }
      await(cluster, "n4", "n4 to n6 are balanced", now -> isBalanced(now, 3));

      System.out.println("acknowledged: " + load.acknowledged() + ", seed " + SEED);
      load.requireLinearizable();
      assertThat(load.acknowledged()).isPositive();
      if (FAULT_SECONDS == 0) {
        assertThat(load.unanswered()).as("requests without a result").isEmpty();
      }
    }
  }

  /**
   * Starts nodes and waits until they have their share of the replicas and leaders. The new nodes
   * get requests as soon as they listen.
   *
   * @return the latencies of the requests that were answered while groups moved
   */
  private static List<Duration> addNodes(NodeCluster cluster, SeatLoad load, List<String> added)
      throws InterruptedException {
    var startedAt = System.nanoTime();
    for (var id : added) {
      cluster.add(id);
      cluster.start(id, "--sharding");
    }
    added.forEach(cluster::awaitStarted);
    await(cluster, "n1", "a move has begun", GrowingClusterTest::hasMoveBegun);
    // The first move began up to a poll interval ago, and n1 may have learned of it 2 s late.
    var beforeFirstMove = System.nanoTime() - POLL_INTERVAL.plusSeconds(2).toNanos();
    printP99("while the new processes start", load.takeLatenciesUntil(beforeFirstMove));
    await(
        cluster,
        "n5",
        "six nodes are balanced",
        placement -> isBalanced(placement, 6),
        SLOW_POLL_INTERVAL);
    var latencies = load.takeLatencies();
    printP99("while groups move to the new nodes", latencies);
    System.out.println(
        "balanced "
            + Duration.ofNanos(System.nanoTime() - startedAt).toSeconds()
            + " s after the new processes were started");
    return latencies;
  }

  private static void printBaselineP99(String phase, SeatLoad load) throws InterruptedException {
    load.takeLatencies();
    TimeUnit.SECONDS.sleep(BASELINE_SECONDS);
    printP99(phase, load.takeLatencies());
  }

  private static void printP99(String phase, List<Duration> latencies) {
    var p99 =
        latencies.stream()
            .sorted()
            .skip(latencies.size() * 99L / 100)
            .findFirst()
            .orElse(Duration.ZERO);
    var longest = latencies.stream().max(Duration::compareTo).orElse(Duration.ZERO);
    System.out.printf(
        "p99 %s: %d ms (longest: %d ms)%n", phase, p99.toMillis(), longest.toMillis());
  }

  private static void injectRandomFaults(NodeCluster cluster) throws Exception {
    var random = new Random(SEED);
    var end = System.nanoTime() + TimeUnit.SECONDS.toNanos(FAULT_SECONDS);
    while (System.nanoTime() - end < 0) {
      var all = new ArrayList<>(cluster.ids());
      var victim = all.get(random.nextInt(all.size()));
      if (random.nextBoolean()) {
        cluster.kill(victim);
        cluster.start(victim, "--sharding");
        cluster.awaitStarted(victim);
      } else {
        cluster.signal(victim, "STOP");
        TimeUnit.SECONDS.sleep(2);
        cluster.signal(victim, "CONT");
      }
      TimeUnit.SECONDS.sleep(5);
    }
    await(cluster, "n4", "six nodes are balanced after the faults", now -> isBalanced(now, 6));
  }
}
