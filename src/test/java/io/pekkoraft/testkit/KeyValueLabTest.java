package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.Seeds;
import io.pekkoraft.WithoutLogging;
import io.pekkoraft.testkit.Registers.CompareAndSet;
import io.pekkoraft.testkit.Registers.Get;
import io.pekkoraft.testkit.Registers.OnKey;
import io.pekkoraft.testkit.Registers.Put;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The scenarios of the key-value lab of the MIT course 6.824. Under each combination of faults,
 * with and without compaction, the history of each key must be linearizable. The test also fails if
 * the linearizability checker reaches no verdict.
 *
 * <p>{@code -Dsim.seeds=N} sets the number of seeds; {@code -Dsim.seed=N} runs only seed N.
 */
@Tag("simulated")
@ExtendWith(WithoutLogging.class)
@FullTier
class KeyValueLabTest {
  private static final int SEEDS = Seeds.count(1);
  private static final int ROUNDS = 3;
  private static final int RANDOM_KEY_COUNT = 15;
  private static final Duration ROUND_DURATION = Duration.ofSeconds(2);
  private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(20);

  /** The course's {@code maxraftstate}, in bytes. */
  private static final long COMPACTION_LIMIT = 1000;

  private static final String FREQUENT_SNAPSHOTS =
      "snapshots { max-size = %d, min-entries = 1, keep-size = 0, resend-after-heartbeats = 4 }"
          .formatted(COMPACTION_LIMIT);

  /** Snapshot thresholds that no run reaches. */
  private static final String NO_SNAPSHOTS =
      "snapshots { max-entries = 1000000, max-size = 128 MiB }";

  record Scenario(
      int peers,
      int clients,
      boolean randomKeys,
      boolean unreliable,
      boolean partitions,
      boolean crashes,
      boolean compaction) {
    @Override
    public String toString() {
      var name = new ArrayList<String>();
      name.add("KV " + clients + (clients == 1 ? " client" : " clients"));
      Stream.of(
              unreliable ? "unreliable" : "",
              partitions ? "partitions" : "",
              crashes ? "crashes" : "",
              compaction ? "compaction" : "",
              randomKeys ? "random keys" : "")
          .filter(part -> !part.isEmpty())
          .forEach(name::add);
      return String.join(", ", name);
    }
  }

  /**
   * Returns 32 scenarios with five peers, one for each combination of five options: several
   * clients, an unreliable network, partitions, crashes and compaction. Two more scenarios have
   * seven peers, 15 clients, random keys and all faults.
   */
  static Stream<Scenario> scenarios() {
    var scenarios = new ArrayList<Scenario>();
    for (var bits = 0; bits < 32; bits++) {
      scenarios.add(
          new Scenario(
              5,
              (bits & 1) == 0 ? 1 : 5,
              false,
              (bits & 2) != 0,
              (bits & 4) != 0,
              (bits & 8) != 0,
              (bits & 16) != 0));
    }
    for (var compaction : new boolean[] {false, true}) {
      scenarios.add(
          new Scenario(
              /* peers= */ 7,
              /* clients= */ 15,
              /* randomKeys= */ true,
              /* unreliable= */ true,
              /* partitions= */ true,
              /* crashes= */ true,
              compaction));
    }
    return scenarios.stream();
  }

  private long largestLogBytes;
  private long successfulRequests;

  @ParameterizedTest(name = "{0}")
  @MethodSource("scenarios")
  @DisplayName("all histories are linearizable per key")
  void linearizable(Scenario scenario) {
    var runs =
        Simulation.of(Registers::new)
            .peers(scenario.peers())
            .settings(scenario.compaction() ? FREQUENT_SNAPSHOTS : NO_SNAPSHOTS)
            .linearizable(OnKey.class, OnKey::key)
            .overSeeds(SEEDS, cluster -> runScenario(scenario, cluster));
    LabScenarios.report(
        scenario.toString(),
        scenario.peers(),
        runs,
        ", %d replies, log %d bytes at most".formatted(successfulRequests, largestLogBytes));
  }

  private void runScenario(Scenario scenario, Cluster cluster) {
    if (scenario.unreliable()) {
      cluster.network().conditions(Network.Conditions.UNRELIABLE);
    }
    cluster.awaitLeader();
    var end = cluster.time().plus(ROUND_DURATION.multipliedBy(ROUNDS + 1));
    sampleLogSizesUntil(scenario, cluster, end);
    var clients = new ArrayList<LabClient>();
    for (var i = 0; i < scenario.clients(); i++) {
      var nextRequest = requests(scenario.randomKeys() ? -1 : i, cluster.random());
      clients.add(new LabClient(cluster, List.copyOf(cluster.peers()), nextRequest).start());
    }
    for (var round = 0; round < ROUNDS; round++) {
      runRound(scenario, cluster);
    }
    cluster.network().conditions(Network.Conditions.RELIABLE);
    cluster.runFor(Duration.ofSeconds(1));
    clients.forEach(LabClient::stop);
    assertThat(clients).allSatisfy(client -> assertThat(client.successes()).isPositive());
    successfulRequests += clients.stream().mapToInt(LabClient::successes).sum();
    cluster
        .peers()
        .forEach(id ->
            assertThat(cluster.disk(id).snapshots().committed().isEmpty())
                .as("%s has no snapshot", id)
                .isEqualTo(!scenario.compaction()));
  }

  private static void runRound(Scenario scenario, Cluster cluster) {
    var end = cluster.time().plus(ROUND_DURATION);
    if (scenario.partitions()) {
      while (cluster.time().compareTo(end) < 0) {
        partitionAtRandom(cluster);
        cluster.runFor(Duration.ofMillis(1000 + cluster.random().nextInt(201)));
      }
      cluster.heal();
    } else {
      cluster.runFor(ROUND_DURATION);
    }
    if (scenario.crashes()) {
      cluster.peers().forEach(cluster::crash);
      cluster.runFor(Duration.ofMillis(300));
      cluster.peers().forEach(cluster::start);
    }
  }

  private static void partitionAtRandom(Cluster cluster) {
    var random = cluster.random();
    var sides = List.of(new ArrayList<PeerId>(), new ArrayList<PeerId>());
    cluster.heal();
    cluster.peers().forEach(id -> sides.get(random.nextInt(2)).add(id));
    cluster.network().partition(sides.get(0), sides.get(1));
  }

  private void sampleLogSizesUntil(Scenario scenario, Cluster cluster, Duration end) {
    for (var id : cluster.peers()) {
      var bytes = cluster.disk(id).journalBytes();
      largestLogBytes = Math.max(largestLogBytes, bytes);
      if (scenario.compaction()) {
        assertThat(bytes).as("the log of %s on its disk", id).isLessThan(8 * COMPACTION_LIMIT);
      }
    }
    if (cluster.time().compareTo(end) < 0) {
      cluster.later(SAMPLE_INTERVAL, () -> sampleLogSizesUntil(scenario, cluster, end));
    }
  }

  /**
   * Generates a client's random gets, puts and compare-and-sets.
   *
   * @param client the number of the client, which uses only the key with that number; -1 for random
   *     keys
   */
  private static Supplier<OnKey> requests(int client, SplittableRandom random) {
    var lastValues = new TreeMap<String, String>();
    return () -> {
      var key = "k" + (client < 0 ? random.nextInt(RANDOM_KEY_COUNT) : client);
      if (random.nextBoolean()) {
        return new Get(key);
      }
      var value = "v" + random.nextInt(1_000_000_000);
      var previousValue = lastValues.put(key, value);
      return random.nextInt(10) == 0
          ? new CompareAndSet(key, previousValue == null ? "" : previousValue, value)
          : new Put(key, value);
    };
  }

  @Test
  @DisplayName(
      "requests to the minority side of a partition complete only after the partition heals")
  void onePartition() {
    var runs =
        Simulation.of(Registers::new)
            .peers(5)
            .linearizable(OnKey.class, OnKey::key)
            .overSeeds(10 * SEEDS, KeyValueLabTest::onePartition);
    LabScenarios.report("KV one partition", 5, runs, "");
  }

  private static void onePartition(Cluster cluster) {
    cluster.replicate(new Put("k", "13"), 5);
    var leader = cluster.awaitLeader();
    var others = cluster.others(leader);
    var minority = List.of(leader, others.get(0));
    var majority = others.subList(1, 4);
    cluster.network().partition(minority, majority);
    var inMajority = new LabClient(cluster, majority, distinctPuts("k", "a")).start();
    cluster.await("the majority answers", Duration.ofSeconds(3), () -> inMajority.successes() > 2);
    inMajority.stop();
    var inMinority =
        List.of(
            new LabClient(cluster, minority, distinctPuts("k", "b")).start(),
            new LabClient(cluster, minority, () -> new Get("k")).start());
    cluster.runFor(Duration.ofSeconds(2));
    assertThat(inMinority).allSatisfy(client -> assertThat(client.successes()).isZero());
    cluster.heal();
    inMinority.forEach(client -> client.setReachablePeers(List.copyOf(cluster.peers())));
    cluster.await(
        "both requests are answered",
        Duration.ofSeconds(3),
        () -> inMinority.stream().allMatch(client -> client.successes() > 0));
    inMinority.forEach(LabClient::stop);
  }

  private static Supplier<OnKey> distinctPuts(String key, String valuePrefix) {
    var values = Stream.iterate(0, i -> i + 1).map(i -> valuePrefix + i).iterator();
    return () -> new Put(key, values.next());
  }
}
