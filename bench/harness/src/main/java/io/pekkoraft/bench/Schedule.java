package io.pekkoraft.bench;

import io.pekkoraft.bench.cluster.Cluster;
import io.pekkoraft.bench.cluster.ColdRuns;
import io.pekkoraft.bench.cluster.LoadWindow;
import io.pekkoraft.bench.cluster.RaftSystem;
import io.pekkoraft.bench.load.Workload;
import io.pekkoraft.bench.results.Measurement;
import io.pekkoraft.bench.results.Metric;
import io.pekkoraft.bench.results.Run;
import io.pekkoraft.bench.results.RunLog;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Lets the systems take turns. All warm cases of a system share one cluster, which is suspended
 * between its turns. The cases that start their own processes follow at the end.
 */
final class Schedule {
  private static final Duration LONGEST_WARM_UP_SLICE = Duration.ofSeconds(1);

  /** The processor time of the compilers at which a group is warm, in percent of one processor. */
  private static final double WARM_COMPILERS = 10;

  /** The compilers work in bursts, so they must be quiet for this many slices in a row. */
  private static final int QUIET_SLICES = 5;

  private final List<RaftSystem> systems;
  private final Cluster.Settings settings;
  private final Timing timing;
  private final RunLog log;
  private final Map<RaftSystem, Cluster> clusters = new HashMap<>();
  private final List<String> problems = new ArrayList<>();
  private final long began = System.nanoTime();

  /**
   * @param starts the rounds of the cases that start their own processes
   * @param warmUp the longest load before the first round
   * @param settle the load before each window
   * @param firstLoad the load after a start
   */
  record Timing(
      int rounds,
      int starts,
      Duration warmUp,
      Duration settle,
      Duration window,
      Duration firstLoad) {}

  Schedule(List<RaftSystem> systems, Cluster.Settings settings, Timing timing, RunLog log) {
    this.systems = systems;
    this.settings = settings;
    this.timing = timing;
    this.log = log;
  }

  /** Measures all cases, and returns the failures and the invalid runs. */
  List<String> run(List<Workload> workloads) throws IOException, InterruptedException {
    var warm = workloads.stream().filter(each -> !each.operation().startsCluster()).toList();
    var cold = workloads.stream().filter(each -> each.operation().startsCluster()).toList();
    try {
      for (var system : systems) {
        attempt(system, () -> warmUp(system, warm.stream().filter(system::supports).toList()));
      }
      inTurns(timing.rounds(), warm, this::measureWarm);
      var coldRuns = new ColdRuns(settings, timing.firstLoad());
      inTurns(
          timing.starts(),
          cold,
          (round, system, workload) ->
              add(round, system, workload, coldRuns.measure(system, workload)));
    } finally {
      // Deleting gigabytes keeps the disk busy, so that waits until all cases are measured.
      clusters.values().forEach(Cluster::close);
    }
    return problems;
  }

  @FunctionalInterface
  private interface Turn {
    void take(int round, RaftSystem system, Workload workload)
        throws IOException, InterruptedException;
  }

  private void inTurns(int rounds, List<Workload> workloads, Turn turn)
      throws IOException, InterruptedException {
    for (var round = 1; round <= rounds; round++) {
      var number = round;
      for (var workload : workloads) {
        // No system must always be the one that follows another's writes to the disk.
        for (var system : round % 2 == 1 ? systems : systems.reversed()) {
          if (system.supports(workload)) {
            attempt(system, () -> turn.take(number, system, workload));
          }
        }
      }
    }
  }

  @FunctionalInterface
  private interface Task {
    void run() throws IOException, InterruptedException;
  }

  /** A system that fails is left out of the remaining warm cases. */
  private void attempt(RaftSystem system, Task task) throws IOException, InterruptedException {
    try {
      task.run();
    } catch (IllegalStateException failure) {
      report(system.name() + " has failed: " + failure.getMessage());
      var cluster = clusters.remove(system);
      if (cluster != null) {
        cluster.close();
      }
    }
  }

  /** Starts the system, and cycles through its cases until the compilers have little left to do. */
  private void warmUp(RaftSystem system, List<Workload> workloads)
      throws IOException, InterruptedException {
    if (workloads.isEmpty()) {
      return;
    }
    print(system.name() + " starts and warms up");
    var hasClient = workloads.stream().anyMatch(each -> each.caller() == Workload.Caller.CLIENT);
    var cluster = new Cluster(system.withOptions("-Dbench.client=" + hasClient), settings);
    clusters.put(system, cluster);
    cluster.startPeers();
    var slices = (double) timing.warmUp().toMillis() / LONGEST_WARM_UP_SLICE.toMillis();
    var cycles = Math.max(1, (int) Math.ceil(slices / workloads.size()));
    // Even without a warm-up, each case runs once, which starts its group and its caller.
    var slice = timing.warmUp().dividedBy((long) cycles * workloads.size()).plusMillis(10);
    var quietSlices = 0;
    for (var cycle = 1; cycle <= cycles && quietSlices < QUIET_SLICES; cycle++) {
      var compilers = 0.0;
      for (var workload : workloads) {
        var load = new LoadWindow(cluster, workload).run(Duration.ZERO, slice);
        compilers += load.get(Metric.COMPILERS) / workloads.size();
        if (load.get(Metric.MISCOUNT) > 0) {
          report(system.name() + ", " + workload + ", warm-up: " + load.faults());
        }
      }
      quietSlices = compilers > WARM_COMPILERS ? 0 : quietSlices + workloads.size();
      print("  the compilers take " + Math.round(compilers) + " % of a processor");
    }
    cluster.pause();
  }

  private void measureWarm(int round, RaftSystem system, Workload workload)
      throws IOException, InterruptedException {
    var cluster = clusters.get(system);
    if (cluster != null) {
      cluster.resume();
      var load = new LoadWindow(cluster, workload).run(timing.settle(), timing.window());
      cluster.pause();
      add(round, system, workload, load);
    }
  }

  private void add(int round, RaftSystem system, Workload workload, Measurement measurement)
      throws IOException {
    log.add(new Run(round, system.name(), workload, measurement));
    var run = "round " + round + ", " + workload + ", " + system.name();
    var first = measurement.values().keySet().iterator().next();
    print(run + ": " + first.format(measurement.get(first)));
    if (!measurement.faults().isEmpty()) {
      report(run + " is invalid: " + measurement.faults());
    }
  }

  private void report(String problem) {
    problems.add(problem);
    print(problem);
  }

  private void print(String text) {
    System.out.printf("%4d s  %s%n", (System.nanoTime() - began) / 1_000_000_000, text);
  }
}
