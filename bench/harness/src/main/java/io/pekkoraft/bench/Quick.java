package io.pekkoraft.bench;

import io.pekkoraft.bench.cluster.RaftSystem;
import io.pekkoraft.bench.load.Workload;
import io.pekkoraft.bench.load.Workload.Operation;
import io.pekkoraft.bench.results.Metric;
import io.pekkoraft.bench.results.RunLog;
import io.pekkoraft.bench.results.Summary;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The command {@code bench/quick}: in less than five minutes, compares our library with the systems
 * that are the fastest in each row. All clusters run all the time, so that the systems of a row are
 * measured within seconds.
 */
@Command(
    name = "bench/quick",
    mixinStandardHelpOptions = true,
    showDefaultValues = true,
    description =
        "Compares Pekko Raft with the fastest other systems in each row, in less than five"
            + " minutes.")
final class Quick implements Callable<Integer> {
  private static final int PAYLOAD = 256;
  private static final double GOAL_SYNCED_WRITES = 2.5;

  private static final List<Row> ROWS =
      List.of(
          new Row(
              Operation.WRITE,
              1,
              1.5,
              List.of(RaftSystem.SOFAJRAFT, RaftSystem.JGROUPS_RAFT, RaftSystem.MICRORAFT)),
          new Row(Operation.WRITE, 16, 1.8, List.of(RaftSystem.SOFAJRAFT, RaftSystem.JGROUPS_RAFT)),
          new Row(Operation.WRITE, 64, 1.8, List.of(RaftSystem.SOFAJRAFT, RaftSystem.JGROUPS_RAFT)),
          new Row(
              Operation.WRITE, 256, 1.5, List.of(RaftSystem.SOFAJRAFT, RaftSystem.JGROUPS_RAFT)),
          new Row(
              Operation.WRITE, 1024, 1.5, List.of(RaftSystem.SOFAJRAFT, RaftSystem.JGROUPS_RAFT)),
          new Row(Operation.READ, 256, 1.0, List.of(RaftSystem.MICRORAFT)));

  @Option(
      names = "--repeats",
      defaultValue = "3",
      paramLabel = "COUNT",
      description = "Number of runs of each system with each workload")
  private int repeats;

  @Option(
      names = "--warm-up",
      defaultValue = "25",
      paramLabel = "SECONDS",
      description = "Longest load before the first measurement of each system")
  private int warmUp;

  private Quick() {}

  /**
   * A row of the table: a load, and the systems that are measured with it.
   *
   * @param inFlight the number of requests in flight
   * @param goal the wanted ratio of our throughput to that of the best other system
   * @param others the fastest systems with this load that serve no read without a quorum
   */
  private record Row(Operation operation, int inFlight, double goal, List<RaftSystem> others) {
    Workload workload() {
      return Workload.of(operation, PAYLOAD).withInFlight(inFlight);
    }
  }

  public static void main(String[] arguments) {
    Environment.execute(new Quick(), arguments);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    var output = Environment.newOutput();
    var directories = Environment.directories(output);
    var syncedWrite = Environment.syncedWriteMillis(directories, PAYLOAD);
    var log = new RunLog(output);
    var steps = steps();
    new Schedule(
            steps,
            new Schedule.Settings(directories)
                .warmUp(Duration.ofSeconds(warmUp))
                .settle(Duration.ofMillis(500))
                .measured(Duration.ofMillis(1500))
                .keepClusters(),
            log)
        .run();
    print(log, syncedWrite);
    return log.runs().size() == steps.size() ? 0 : 1;
  }

  private List<Step> steps() {
    var steps = new ArrayList<Step>();
    for (var round = 1; round <= repeats; round++) {
      for (var row : ROWS) {
        steps.add(new Step(round, RaftSystem.PEKKO_RAFT, row.workload()));
        for (var other : row.others()) {
          steps.add(new Step(round, other, row.workload()));
        }
      }
    }
    return steps;
  }

  private static void print(RunLog log, double syncedWrite) {
    var own = RaftSystem.PEKKO_RAFT.name();
    System.out.printf(
        "%n%-34s %10s %10s %-14s %6s %9s %10s%n",
        "operations/s", own, "best other", "", "ratio", "goal", "p99 ratio");
    for (var row : ROWS) {
      var workload = row.workload();
      var others = row.others().stream().map(RaftSystem::name).toList();
      var summary = new Summary(log.runs(), own, others);
      var best = summary.best(workload, Metric.THROUGHPUT);
      System.out.printf(
          Locale.ROOT,
          "%-34s %10s %10s %-14s %6s %9.1f %10s%n",
          workload.title(),
          median(summary, workload, Metric.THROUGHPUT),
          best.map(other -> Metric.THROUGHPUT.format(other.median())).orElse("-"),
          best.map(Summary.Best::system).orElse("-"),
          ratio(summary, workload, Metric.THROUGHPUT),
          row.goal(),
          ratio(summary, workload, Metric.P99));
    }
    new Summary(log.runs(), own, List.of())
        .spread(own, ROWS.get(0).workload(), Metric.P50)
        .ifPresent(p50 ->
            System.out.printf(
                Locale.ROOT,
                "%nA synced write of the disk takes %.2f ms (median). A single command in"
                    + " flight takes %.2f ms, %.1f times as long; the goal is at most %.1f"
                    + " times.%n",
                syncedWrite,
                p50.median(),
                p50.median() / syncedWrite,
                GOAL_SYNCED_WRITES));
  }

  private static String median(Summary summary, Workload workload, Metric metric) {
    return summary
        .spread(summary.subject(), workload, metric)
        .map(spread -> metric.format(spread.median()))
        .orElse("-");
  }

  private static String ratio(Summary summary, Workload workload, Metric metric) {
    return summary
        .ratio(workload, metric)
        .map(ratio -> String.format(Locale.ROOT, "%.2f", ratio))
        .orElse("-");
  }
}
