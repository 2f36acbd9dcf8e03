package io.pekkoraft.bench.programs;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/**
 * Measures for how long the ticket office demo accepts no writes after a node was killed. Each show
 * of the ticket office is an entity. The benchmark compares two variants: entities that Raft
 * replicates, and plain entities of Pekko Cluster Sharding over the replicated journal.
 *
 * <p>The argument is the number of rounds.
 */
public final class OutageBenchmark {
  private OutageBenchmark() {}

  public static void main(String[] args) throws Exception {
    var rounds = args.length > 0 ? Integer.parseInt(args[0]) : 6;
    var outagesByVariant = new TreeMap<String, List<Double>>();
    for (var round = 0; round < rounds; round++) {
      var killed = "n" + (round % 3 + 1);
      var data = Files.createTempDirectory(Files.createDirectories(Path.of("target")), "outage");
      var outages = TicketOfficeProcesses.measureOutages(data, killed);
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

  private static void print(String format, Object... values) {
    System.out.printf(format + "%n", values);
  }
}
