package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.FullTier;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * The ticket office under load, while nodes are added and its initial nodes are stopped
 * permanently. {@code -Dnodes.seconds=600} enables the test that does so during ten minutes of
 * faults, and {@code -Dnodes.rolling-restart=true} the test of a rolling restart.
 */
@Timeout(1800)
@FullTier
class GrowingClusterTest {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final long SEED = Long.getLong("nodes.seed", System.nanoTime());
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
                  "-Dpekko-raft.event-store.groups=" + GROUPS))
          .toArray(String[]::new);

  /** With these timeouts, most pauses of a leader cause an election. */
  private static final String[] FAULT_SETTINGS =
      Stream.concat(
              Stream.of(DemoProcess.LONG_TIMEOUTS),
              Stream.of("-Dpekko-raft.event-store.groups=" + GROUPS))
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

  /** A condition on the response to {@code GET /raft/placement}. */
  private interface Condition {
    boolean holds(JsonNode placement) throws Exception;
  }

  private static void await(
      NodeCluster cluster, String node, String description, Condition condition) throws Exception {
    await(cluster, () -> node, description, condition, POLL_INTERVAL);
  }

  private static void await(
      NodeCluster cluster,
      Supplier<String> node,
      String description,
      Condition condition,
      Duration pollInterval)
      throws Exception {
    var began = System.nanoTime();
    var now = placement(cluster, node.get());
    while (!condition.holds(now)) {
      assertThat(System.nanoTime() - began)
          .as("waiting until %s; placement: %s%n%s", description, now, cluster.logs())
          .isLessThan(TIMEOUT.toNanos());
      TimeUnit.NANOSECONDS.sleep(pollInterval.toNanos());
      now = placement(cluster, node.get());
    }
    var took = Duration.ofNanos(System.nanoTime() - began);
    System.out.println(description + " after " + took.toMillis() + " ms");
  }

  private static List<JsonNode> dataDirsThatAre(JsonNode placement, String state) {
    return StreamSupport.stream(placement.path("dataDirs").spliterator(), false)
        .filter(dataDir -> dataDir.path("state").asText().equals(state))
        .toList();
  }

  private static boolean isBalanced(JsonNode placement, int nodes) {
    var dataDirs = dataDirsThatAre(placement, "up");
    var replicas = dataDirs.stream().mapToInt(dataDir -> dataDir.path("replicas").asInt());
    var leaders = dataDirs.stream().mapToInt(dataDir -> dataDir.path("leaders").asInt());
    var allReplicas = replicas.summaryStatistics();
    var allLeaders = leaders.summaryStatistics();
    return dataDirs.size() == nodes
        && placement.path("balanced").asBoolean()
        && allReplicas.getMax() - allReplicas.getMin() <= 1
        && allLeaders.getMax() - allLeaders.getMin() <= 1
        && allLeaders.getSum() == GROUPS;
  }

  /**
   * Whether a move is running, or more data directories than the three initial ones have replicas.
   */
  private static boolean hasMoveBegun(JsonNode placement) {
    return !placement.path("moves").isEmpty()
        || dataDirsThatAre(placement, "up").stream()
                .filter(dataDir -> dataDir.path("replicas").asInt() > 0)
                .count()
            > 3;
  }

  private static HttpResponse<String> drain(
      NodeCluster cluster, String askedNode, String drainedNode, Duration timeout)
      throws IOException, InterruptedException {
    var body = "{\"node\": \"" + drainedNode + "\"}";
    return cluster.send(askedNode, "POST", "/raft/placement/drain", body, timeout);
  }

  @Test
  @EnabledIfSystemProperty(named = "nodes.long", matches = "true")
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

      printBaselineP99("before the drain", load);
      for (var id : List.of("n1", "n2", "n3")) {
        var response = drain(cluster, "n4", id, Duration.ofSeconds(30));
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
      }
      await(
          cluster,
          () -> "n4",
          "n1 to n3 are drained",
          now -> dataDirsThatAre(now, "drained").size() == 3,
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
      assertThat(load.acknowledged()).isPositive();
      load.requireLinearizable();
      assertThat(load.unanswered()).as("requests without a result").isEmpty();
    }
  }

  /**
   * Starts nodes and waits until they have their share of the replicas and leaders. The new nodes
   * get requests as soon as they listen.
   *
   * @return the latencies of the requests that were answered while groups moved
   */
  private static List<Duration> addNodes(NodeCluster cluster, SeatLoad load, List<String> added)
      throws Exception {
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
        () -> "n5",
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

  @Test
  @EnabledIfSystemProperty(named = "nodes.rolling-restart", matches = "true")
  @DisplayName("after a rolling restart under load, the leaders are balanced again within 30 s")
  void balancesLeadersAfterRollingRestart() throws Exception {
    try (var cluster = new NodeCluster(data, SETTINGS)) {
      cluster.startAll("--sharding");
      await(cluster, "n1", "three nodes are balanced", now -> isBalanced(now, 3));
      var load = new SeatLoad(cluster, SEED);

      for (var id : cluster.ids()) {
        cluster.stop(id);
        cluster.start(id, "--sharding");
        cluster.awaitStarted(id);
        await(cluster, id, id + " is ready", now -> isReady(cluster, id));
      }
      var restartedAt = System.nanoTime();
      await(cluster, "n1", "the leaders are balanced", now -> isBalanced(now, 3));

      assertThat(Duration.ofNanos(System.nanoTime() - restartedAt))
          .isLessThan(Duration.ofSeconds(30));
      assertThat(load.acknowledged()).isPositive();
      load.requireLinearizable();
    }
  }

  private static boolean isReady(NodeCluster cluster, String node) throws Exception {
    var response = cluster.send(node, "GET", "/health/ready", "", Duration.ofSeconds(30));
    return response.statusCode() == 200;
  }

  @Test
  @EnabledIfSystemProperty(named = "nodes.seconds", matches = "\\d+")
  @DisplayName(
      "all nodes are replaced again and again while a process is killed or paused every 5 s, and"
          + " all operations are linearizable")
  void replacesAllNodesDuringFaults() throws Exception {
    try (var cluster = new NodeCluster(data, FAULT_SETTINGS)) {
      cluster.startAll("--sharding");
      await(cluster, "n1", "three nodes are balanced", now -> isBalanced(now, 3));
      var load = new SeatLoad(cluster, SEED);
      var random = new Random(SEED);

      var end = System.nanoTime() + TimeUnit.SECONDS.toNanos(Long.getLong("nodes.seconds"));
      try (var faults = new RandomFaults(cluster, SEED)) {
        for (var next = 4; System.nanoTime() - end < 0; next += 3) {
          var oldNodes = cluster.ids();
          var newNodes = IntStream.range(next, next + 3).mapToObj(i -> "n" + i).toList();
          addDuringFaults(cluster, faults, newNodes, random);
          removeDuringFaults(cluster, faults, oldNodes, random);
        }
      }

      await(
          cluster,
          cluster.ids().get(0),
          "three nodes are balanced",
          now -> {
            // A node that was downed during the last fault exits only afterwards.
            cluster.ids().stream()
                .filter(cluster::hasExited)
                .forEach(id -> cluster.start(id, "--sharding"));
            return isBalanced(now, 3);
          });
      System.out.printf(
          "acknowledged: %d, without a result: %d, longest time without a result: %d s%n",
          load.acknowledged(), load.unanswered().size(), load.longestOutage().toSeconds());
      assertThat(load.acknowledged()).isGreaterThan(load.unanswered().size());
      load.requireLinearizable();
    }
  }

  /** Waits only for the replicas: the faults change the leaders faster than they are balanced. */
  private static void addDuringFaults(
      NodeCluster cluster, RandomFaults faults, List<String> added, Random random)
      throws Exception {
    for (var id : added) {
      cluster.add(id);
      cluster.start(id, "--sharding");
    }
    for (var id : added) {
      cluster.awaitStarted(id);
      faults.include(id);
    }
    var share = GROUPS * 3 / cluster.ids().size();
    await(
        cluster,
        () -> cluster.anyServing(random),
        added + " have their share",
        now -> added.stream().allMatch(id -> dataDirOf(now, id).path("replicas").asInt() >= share),
        POLL_INTERVAL);
  }

  /**
   * Drains nodes, and stops each one as soon as it is empty. A drained node that a fault restarts
   * joins as a new node, so it has to be drained again.
   */
  private static void removeDuringFaults(
      NodeCluster cluster, RandomFaults faults, List<String> removed, Random random)
      throws Exception {
    var remaining = new TreeSet<>(removed);
    await(
        cluster,
        () -> cluster.anyServing(random),
        removed + " are drained and stopped",
        now -> {
          for (var id : List.copyOf(remaining)) {
            var state = dataDirOf(now, id).path("state").asText();
            if (Set.of("up", "away").contains(state)) {
              tryToDrain(cluster, cluster.anyServing(random), id);
            } else if (state.equals("drained")) {
              faults.exclude(id);
              cluster.stopPermanently(id);
              remaining.remove(id);
              break; // The stop has taken so long that the other states may be outdated.
            }
          }
          return remaining.isEmpty();
        },
        POLL_INTERVAL);
  }

  private static JsonNode dataDirOf(JsonNode placement, String node) {
    return StreamSupport.stream(placement.path("dataDirs").spliterator(), false)
        .filter(dataDir -> dataDir.path("node").asText().equals(node))
        .findFirst()
        .orElse(JSON.missingNode());
  }

  private static void tryToDrain(NodeCluster cluster, String askedNode, String drainedNode)
      throws InterruptedException {
    try {
      drain(cluster, askedNode, drainedNode, Duration.ofSeconds(2));
    } catch (IOException e) {
      // The next poll shows whether the node is draining.
    }
  }
}
