package io.pekkoraft.process;

import static io.pekkoraft.Futures.awaitValue;

import com.fasterxml.jackson.databind.JsonNode;
import com.typesafe.config.ConfigRenderOptions;
import io.pekkoraft.Postgres;
import io.pekkoraft.TestMatrix;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import shop.SweepingShop;

/**
 * Measures the outage of Cluster Sharding on three nodes for {@code docs/benchmarks.md}. Runs only
 * when it is named. {@code -Dprocess.downing} selects from {@code quorum,resolver,tuned-resolver},
 * and {@code -Dprocess.faults} from {@code KILL,SILENT_HOST,TERM}.
 */
@Processes
class ShardingOutageBenchmark {
  private static final int ROUNDS = Integer.getInteger("process.rounds", 5);
  private static final int SHARDS = Integer.getInteger("process.shards", 100);
  private static final List<Fault> FAULTS =
      Stream.of(System.getProperty("process.faults", "KILL,SILENT_HOST").split(","))
          .map(Fault::valueOf)
          .toList();
  private static final int WARM_UP_SWEEPS = 3;

  /**
   * A restarted node gets its third of the shards in one step, so that the next round can begin.
   */
  private static final String SHARDING =
      """
      pekko.cluster.sharding {
        number-of-shards = %d
        least-shard-allocation-strategy { rebalance-absolute-limit = 1000, rebalance-relative-limit = 1 }
      }
      """
          .formatted(SHARDS);

  private static final String RESOLVER =
      """
      pekko.actor.provider = cluster
      pekko.cluster.downing-provider-class = "org.apache.pekko.cluster.sbr.SplitBrainResolverProvider"
      """;

  private static final String TUNING =
      """
      pekko.cluster {
        failure-detector.acceptable-heartbeat-pause = 2s
        split-brain-resolver.stable-after = 4s
        down-removal-margin = 1s
        gossip-interval = 200ms
        leader-actions-interval = 200ms
        unreachable-nodes-reaper-interval = 200ms
        sharding.retry-interval = 500ms
      }
      """;

  @Test
  @DisplayName("all entities answer again after kill -9 and after a silent host")
  void measure() throws Exception {
    Network.runIsolated(ShardingOutageBenchmark.class);
  }

  public static void main(String[] args) throws Exception {
    var network = new Network();
    var hosts = List.of(network.addHost(1), network.addHost(2), network.addHost(3));
    for (var name :
        System.getProperty("process.downing", "quorum,resolver,tuned-resolver").split(",")) {
      try (var database = name.equals("quorum") ? null : Postgres.start(Network.BRIDGE);
          var cluster =
              new ShopCluster(
                  name, SweepingShop.class, TestMatrix.groups(), number -> hosts.get(number - 1))) {
        cluster.useDefaultDowning();
        cluster.set(SHARDING);
        if (database != null) {
          cluster.includeOnly();
          var plugins =
              database.jdbcPlugins().root().render(ConfigRenderOptions.concise().setJson(false));
          cluster.set(plugins);
          cluster.set(
              switch (name) {
                case "resolver" -> RESOLVER;
                case "tuned-resolver" -> RESOLVER + TUNING;
                default -> throw new IllegalArgumentException("Unknown process.downing: " + name);
              });
        }
        for (var fault : FAULTS) {
          // A new member has a longer lease for up to 30 s.
          var settling =
              Duration.ofSeconds(database == null && fault != Fault.TERM ? 30 : 2);
          new Series(network, cluster, fault, settling).run();
        }
      }
    }
  }

  private enum Fault {
    KILL,
    SILENT_HOST,
    TERM
  }

  private record Series(Network network, ShopCluster cluster, Fault fault, Duration settling) {
    /** The first and every second round hit the oldest node, which runs the shard coordinator. */
    void run() throws Exception {
      var reads = new ArrayList<Double>();
      var writes = new ArrayList<Double>();
      for (var round = 0; round < ROUNDS; round++) {
        var survivors = startAndSortByAge();
        var hitsCoordinator = round % 2 == 0;
        var victim = survivors.remove(hitsCoordinator ? 0 : 2);
        var client = survivors.get(1);
        for (var i = 0; i < WARM_UP_SWEEPS; i++) {
          sweep(client);
        }
        cluster.runFor(settling);

        var began = System.currentTimeMillis();
        victim.allowExit();
        switch (fault) {
          case KILL -> victim.kill();
          case TERM -> {
            cluster.signal("TERM", victim.number());
            // Otherwise the sweep could end before the handover has begun.
            awaitValue(() -> victim.get("/node"), response -> !response.isOk());
          }
          case SILENT_HOST -> network.cut(List.of(victim), survivors);
        }
        var result = sweep(client);
        reads.add((result.get("lastRead").asLong() - began) / 1000.0);
        writes.add((result.get("lastWrite").asLong() - began) / 1000.0);
        cluster.report(
            "%s of %s%s at %tT.%<tL: all have answered after %.1f s, and written after %.1f s",
            fault,
            victim,
            hitsCoordinator ? " with the coordinator" : "",
            began,
            reads.get(round),
            writes.get(round));
        if (fault == Fault.TERM) {
          cluster.poll(victim::isRunning, isRunning -> !isRunning);
        }
        victim.kill();
        victim.forbidExit();
        network.heal();
      }
      cluster.report("%s: answered %s, written %s", fault, summary(reads), summary(writes));
    }

    /** Returns when each node has at least nine tenths of its share of the shards. */
    private List<ShopNode> startAndSortByAge() throws Exception {
      var nodes = cluster.nodes(1, 2, 3);
      for (var node : nodes) {
        node.launch();
      }
      var byAge = new TreeMap<Integer, ShopNode>();
      for (var node : nodes) {
        var up = await(node, "/node", json -> json.get("upNumber").asInt() < Integer.MAX_VALUE);
        byAge.put(up.get("upNumber").asInt(), node);
      }
      sweep(byAge.firstEntry().getValue());
      cluster.poll(this::leastShare, share -> share >= 0.3);
      return new ArrayList<>(byAge.values());
    }

    private double leastShare() throws Exception {
      var shards = new IntSummaryStatistics();
      for (var node : cluster.nodes(1, 2, 3)) {
        shards.accept(await(node, "/node", json -> true).get("shards").asInt());
      }
      return (double) shards.getMin() / shards.getSum();
    }

    private JsonNode sweep(ShopNode client) throws Exception {
      awaitValue(() -> client.post("/sweep", ""), ShopNode.Response::isOk);
      return await(client, "/sweep", json -> json.get("remaining").asInt() == 0);
    }

    private JsonNode await(ShopNode node, String path, Predicate<JsonNode> condition)
        throws Exception {
      return cluster.poll(
          () -> {
            var response = node.get(path);
            return response.isOk() ? response.json() : null;
          },
          json -> json != null && condition.test(json));
    }

    private static String summary(List<Double> seconds) {
      var sorted = seconds.stream().sorted().toList();
      var median = (sorted.get((ROUNDS - 1) / 2) + sorted.get(ROUNDS / 2)) / 2;
      return "%.1f s (%.1f to %.1f)".formatted(median, sorted.get(0), sorted.get(ROUNDS - 1));
    }
  }
}
