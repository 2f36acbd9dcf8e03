package io.pekkoraft.bench;

import io.pekkoraft.bench.cluster.Cluster;
import io.pekkoraft.bench.cluster.RaftSystem;
import io.pekkoraft.bench.load.Workload;
import io.pekkoraft.bench.results.Metric;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The command {@code bench/large-state}: compares writes to the guide's state machine with a large
 * state, to the same machine with a small state, and to etcd with as many keys as the large state.
 *
 * <p>A large state has a snapshot only once or twice a minute, so its turns are long, and the
 * result is the mean of the turns instead of their median. A snapshot may still be running when a
 * turn ends. The benchmark waits for it, and adds its processor time to the duration of that turn.
 */
@Command(
    name = "bench/large-state",
    mixinStandardHelpOptions = true,
    showDefaultValues = true,
    description = "Measures writes to a state machine with a large state, in about six minutes.")
final class LargeState implements Callable<Integer> {
  private static final double GOAL_AGAINST_SMALL = 0.6;
  private static final double GOAL_AGAINST_ETCD = 5;
  private static final double GOAL_OF_METADATA = 4;
  private static final Duration SETTLE = Duration.ofMillis(200);

  @Option(names = "--large", defaultValue = "1000000", description = "Entries of the large state")
  private int largeEntries;

  @Option(names = "--small", defaultValue = "1000", description = "Entries of the small state")
  private int smallEntries;

  @Option(names = "--in-flight", defaultValue = "256", description = "Writes without a reply")
  private int inFlight;

  @Option(names = "--repeats", defaultValue = "3", description = "Turns of each system")
  private int repeats;

  @Option(
      names = "--seconds",
      defaultValue = "40",
      description = "Length of a turn of the large state. The other turns are shorter")
  private int seconds;

  @Option(names = "--heap", defaultValue = "2g", description = "Heap of each JVM, as in -Xmx")
  private String heap;

  @Option(
      names = "--metadata",
      description = "Compares puts of the sample metadata service, from a client process, with etcd")
  private boolean metadata;

  private LargeState() {}

  /** A running system, with the writes per second of its turns. */
  private record Contender(
      String name, Cluster cluster, Duration turn, DoubleSummaryStatistics rates) {}

  public static void main(String[] arguments) {
    Environment.execute(new LargeState(), arguments);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (!Environment.hasEtcd()) {
      throw new IllegalArgumentException("etcd is missing: apt-get install etcd-server");
    }
    var directories = Environment.directories(Environment.newOutput());
    var longTurn = Duration.ofSeconds(seconds);
    var all = new ArrayList<Contender>();
    try {
      if (metadata) {
        var turn = longTurn.dividedBy(2);
        all.add(start(RaftSystem.METADATA.withName("metadata"), largeEntries, turn, directories));
        all.add(start(RaftSystem.ETCD_ACCOUNTS, largeEntries, turn, directories));
      } else {
        all.add(start(RaftSystem.ACCOUNTS, largeEntries, longTurn, directories));
        all.add(start(RaftSystem.ACCOUNTS, smallEntries, longTurn.dividedBy(3), directories));
        all.add(start(RaftSystem.ETCD_ACCOUNTS, largeEntries, longTurn.dividedBy(6), directories));
      }
      for (var round = 1; round <= repeats; round++) {
        for (var contender : all) {
          takeTurn(contender);
        }
      }
    } finally {
      all.forEach(contender -> contender.cluster().close());
    }
    print(all);
    System.out.println("The logs of the processes are in " + directories.logs());
    return 0;
  }

  private Workload workload() {
    return Workload.of(Workload.Operation.WRITE, Long.BYTES).withInFlight(inFlight);
  }

  /** Starts a system, creates its entries, and warms it up. */
  private Contender start(
      RaftSystem kind, int entries, Duration turn, Cluster.Directories directories)
      throws IOException, InterruptedException {
    var name = kind.name() + " with " + entries + " entries";
    System.out.println("Starting " + name + " ...");
    var system = kind.withName(name).withProperty("bench.keys", "" + entries).withMaxHeap(heap);
    var cluster = Cluster.start(system, directories, Optional.empty());
    var warmUp = turn.dividedBy(2);
    if (kind.isOurs()) {
      // Both states get equally many writes, so that their code is compiled equally far.
      cluster.fill(Math.max(largeEntries, entries), Long.BYTES, /* attempts= */ 5);
      warmUp = Duration.ofSeconds(seconds).dividedBy(4);
    }
    cluster.load(workload(), Duration.ZERO, warmUp);
    cluster.awaitIdle();
    return new Contender(name, cluster, turn, new DoubleSummaryStatistics());
  }

  private void takeTurn(Contender contender) throws InterruptedException {
    var values = contender.cluster().load(workload(), SETTLE, contender.turn()).values();
    var afterwards =
        contender.cluster().awaitIdle().dividedBy(Runtime.getRuntime().availableProcessors());
    var rate =
        values.get(Metric.THROUGHPUT)
            * contender.turn().toNanos()
            / contender.turn().plus(afterwards).toNanos();
    contender.rates().accept(rate);
    System.out.printf(
        Locale.ROOT,
        "%-34s %8.0f writes/s, p99 %6.1f ms, p99.9 %6.1f ms, %5.1f us of CPU each, compilers %.0f"
            + " %%, %d ms added, %.0f failed%n",
        contender.name(),
        rate,
        values.get(Metric.P99),
        values.get(Metric.P99_9),
        values.get(Metric.CPU_TIME),
        values.get(Metric.COMPILERS),
        afterwards.toMillis(),
        values.get(Metric.FAILURES));
  }

  private void print(List<Contender> all) {
    System.out.println();
    for (var contender : all) {
      var rates = contender.rates();
      System.out.printf(
          Locale.ROOT,
          "%-34s %8.0f writes/s (%.0f to %.0f)%n",
          contender.name(),
          rates.getAverage(),
          rates.getMin(),
          rates.getMax());
    }
    if (metadata) {
      printRatio(all.get(0), all.get(1), GOAL_OF_METADATA);
    } else {
      printRatio(all.get(0), all.get(1), GOAL_AGAINST_SMALL);
      printRatio(all.get(0), all.get(2), GOAL_AGAINST_ETCD);
    }
  }

  private static void printRatio(Contender large, Contender other, double goal) {
    System.out.printf(
        Locale.ROOT,
        "The large state has %.2f times the rate of %s; the goal is %.1f.%n",
        large.rates().getAverage() / other.rates().getAverage(),
        other.name(),
        goal);
  }
}
