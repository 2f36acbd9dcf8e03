package io.pekkoraft.bench;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.demo.TicketOfficeDemo;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Measures for how long the ticket office demo accepts no writes after a node was killed. Each show
 * of the ticket office is an entity. The benchmark compares two variants: entities that Raft
 * replicates, and plain entities of Pekko Cluster Sharding with a database.
 *
 * <pre>
 *   mvn -q test-compile exec:exec -Dexec.classpathScope=test -Dexec.executable=java \
 *     -Dexec.args="-cp %classpath io.pekkoraft.bench.OutageBenchmark processes 6"
 * </pre>
 *
 * <p>Arguments: {@code processes} for nodes that are killed with {@code kill -9}, or {@code jvm}
 * for nodes in one process as in {@code demo --sharding}; the number of rounds; and {@code
 * stable-after} of Pekko's split brain resolver, 20s by default.
 */
public final class OutageBenchmark {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final int TIMEOUT_SECONDS = 180;

  private final HttpClient client = HttpClient.newHttpClient();

  private OutageBenchmark() {}

  public static void main(String[] args) throws Exception {
    var usesProcesses = args.length == 0 || args[0].equals("processes");
    var rounds = args.length > 1 ? Integer.parseInt(args[1]) : 6;
    var stableAfter = args.length > 2 ? args[2] : "20s";
    var setting = "pekko.cluster.split-brain-resolver.stable-after";
    System.setProperty(setting, stableAfter);
    ConfigFactory.invalidateCaches();
    var benchmark = new OutageBenchmark();
    var outagesByVariant = new TreeMap<String, List<Double>>();
    for (var round = 0; round < rounds; round++) {
      var killed = "n" + (round % 3 + 1);
      var data = Files.createTempDirectory(Files.createDirectories(Path.of("target")), "outage");
      var outages =
          usesProcesses
              ? TicketOfficeProcesses.measureOutages(
                  data, killed, List.of("-D" + setting + "=" + stableAfter))
              : benchmark.measureOutages(data, killed);
      print("%s is killed; outages in seconds: %s", killed, outages);
      outages.forEach(
          (variant, seconds) -> {
            // For plain entities, kills of n1 are reported separately, because n1 runs the shard
            // coordinator.
            var suffix =
                variant.equals("replicated") ? "" : killed.equals("n1") ? ", n1" : ", others";
            outagesByVariant
                .computeIfAbsent(variant + suffix, none -> new ArrayList<>())
                .add(seconds);
          });
    }
    print("%s, stable-after = %s", usesProcesses ? "kill -9" : "one JVM", stableAfter);
    outagesByVariant.forEach(OutageBenchmark::printMedian);
    System.exit(0);
  }

  private static void printMedian(String label, List<Double> seconds) {
    seconds.sort(null);
    var middle = seconds.size() / 2;
    var median =
        seconds.size() % 2 == 1
            ? seconds.get(middle)
            : (seconds.get(middle - 1) + seconds.get(middle)) / 2;
    print(
        "%-14s median %6.2f s (%.2f to %.2f), %d rounds",
        label, median, seconds.get(0), seconds.get(seconds.size() - 1), seconds.size());
  }

  private Map<String, Double> measureOutages(Path data, String nodeToKill) throws Exception {
    var settings = Map.of("pekko-raft.demo.port", 0, "pekko-raft.journal.dir", data.toString());
    var demo =
        TicketOfficeDemo.start(ConfigFactory.parseMap(settings).withFallback(ConfigFactory.load()));
    var url = "http://127.0.0.1:" + demo.port() + "/demo/";
    var response =
        send(
            HttpRequest.newBuilder(URI.create(url + "nodes/" + nodeToKill + "/kill"))
                .POST(BodyPublishers.noBody()));
    System.out.print("(" + nodeToKill + " led " + response.path("led").asInt() + " groups) ");
    var deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
    for (; ; ) {
      var latestOutage = send(HttpRequest.newBuilder(URI.create(url + "outages"))).at("/outages/0");
      if (hasEnded(latestOutage, "replicated") && hasEnded(latestOutage, "plain")) {
        demo.stop().toCompletableFuture().get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        return Map.of(
            "replicated",
            seconds(latestOutage, "replicated"),
            "plain",
            seconds(latestOutage, "plain"));
      }
      if (System.nanoTime() - deadline > 0) {
        throw new TimeoutException(
            "The outage has not ended within " + TIMEOUT_SECONDS + " s: " + latestOutage);
      }
      TimeUnit.MILLISECONDS.sleep(200);
    }
  }

  private static boolean hasEnded(JsonNode latestOutage, String variant) {
    return latestOutage.path(variant).path("state").asText().equals("ended");
  }

  private static double seconds(JsonNode latestOutage, String variant) {
    return latestOutage.path(variant).path("seconds").doubleValue();
  }

  private JsonNode send(HttpRequest.Builder request) throws Exception {
    return JSON.readTree(client.send(request.build(), BodyHandlers.ofByteArray()).body());
  }

  private static void print(String format, Object... values) {
    System.out.printf(format + "%n", values);
  }
}
