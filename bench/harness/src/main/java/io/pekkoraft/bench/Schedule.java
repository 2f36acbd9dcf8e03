package io.pekkoraft.bench;

import io.pekkoraft.bench.cluster.Cluster;
import io.pekkoraft.bench.cluster.RaftSystem;
import io.pekkoraft.bench.load.Workload;
import io.pekkoraft.bench.load.Workload.Operation;
import io.pekkoraft.bench.results.Measurement;
import io.pekkoraft.bench.results.Metric;
import io.pekkoraft.bench.results.Run;
import io.pekkoraft.bench.results.RunLog;
import java.io.IOException;
import java.time.Duration;
import java.time.LocalTime;
import java.time.format.DateTimeFormatter;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Executes the steps of a benchmark and prints the progress with the expected end. */
final class Schedule {
  private static final int WARM_UP_IN_FLIGHT = 256;
  private static final DateTimeFormatter HOURS_AND_MINUTES = DateTimeFormatter.ofPattern("HH:mm");

  private static final Duration ESTIMATED_START = Duration.ofSeconds(8);
  private static final Duration ESTIMATED_FAILURE = Duration.ofSeconds(6);
  private static final Duration ESTIMATED_RECOVERY = Duration.ofSeconds(40);

  private static final Duration WARM_UP_SLICE = Duration.ofSeconds(10);

  /** The processor time of the compilers at which a group is warm, in percent of one processor. */
  private static final double WARM_COMPILERS = 10;

  private final List<Step> steps;
  private final Settings settings;
  private final RunLog log;
  private final Map<RaftSystem, Cluster> clusters = new HashMap<>();
  private final Set<RaftSystem> failed = new HashSet<>();

  /** How the clusters are started and measured. */
  static final class Settings {
    private final Cluster.Directories directories;
    private Duration warmUp = Duration.ZERO;
    private Duration settle = Duration.ofSeconds(1);
    private Duration measured = Duration.ofSeconds(5);
    private boolean keepsClusters;
    private Optional<Duration> electionTimeout = Optional.empty();

    Settings(Cluster.Directories directories) {
      this.directories = directories;
    }

    /**
     * The longest load before the first measurement of a cluster. It ends earlier when the JVMs'
     * compilers have hardly anything left to do.
     */
    Settings warmUp(Duration duration) {
      warmUp = duration;
      return this;
    }

    /** The part of each further load that is not measured. */
    Settings settle(Duration duration) {
      settle = duration;
      return this;
    }

    /** The duration of each measurement. */
    Settings measured(Duration duration) {
      measured = duration;
      return this;
    }

    /**
     * Lets all clusters run all the time, so that the systems are measured in quick succession.
     * Otherwise only one runs at a time, and each round starts new ones.
     */
    Settings keepClusters() {
      keepsClusters = true;
      return this;
    }

    /** The election timeout of all systems; empty for the default of each. */
    Settings electionTimeout(Optional<Duration> timeout) {
      electionTimeout = timeout;
      return this;
    }
  }

  Schedule(List<Step> steps, Settings settings, RunLog log) {
    this.steps = steps;
    this.settings = settings;
    this.log = log;
  }

  /**
   * Executes all steps. A system that fails is left out of the rest of the round, or of all further
   * rounds if its cluster is kept.
   */
  void run() throws IOException, InterruptedException {
    if (settings.keepsClusters) {
      for (var system : steps.stream().map(Step::system).distinct().toList()) {
        print("%s starts and warms up; %s", system.name(), expectedEnd(0));
        attempt(system, () -> cluster(system));
      }
    }
    for (var i = 0; i < steps.size(); i++) {
      var step = steps.get(i);
      var system = step.system();
      if (!failed.contains(system)) {
        print(
            "%d of %d: round %d, %s, %s; %s",
            i + 1,
            steps.size(),
            step.round(),
            system.name(),
            step.workload().title(),
            expectedEnd(i));
        attempt(system, () -> execute(step));
      }
      var isLast = i == steps.size() - 1 || !steps.get(i + 1).sharesClusterWith(step);
      if (isLast && !settings.keepsClusters) {
        failed.remove(system);
        close(system);
      }
    }
    List.copyOf(clusters.keySet()).forEach(this::close);
  }

  @FunctionalInterface
  private interface Task {
    void run() throws IOException, InterruptedException;
  }

  private void attempt(RaftSystem system, Task task) throws IOException, InterruptedException {
    try {
      task.run();
    } catch (IllegalStateException failure) {
      print("%s has failed and is left out: %s", system.name(), failure.getMessage());
      failed.add(system);
      close(system);
    }
  }

  private void close(RaftSystem system) {
    var cluster = clusters.remove(system);
    if (cluster != null) {
      cluster.close();
    }
  }

  private void execute(Step step) throws IOException, InterruptedException {
    var measurement = measure(cluster(step.system()), step.workload());
    log.add(new Run(step.round(), step.system().name(), step.workload(), measurement));
    report(measurement);
  }

  private void report(Measurement measurement) {
    measurement
        .values()
        .forEach((metric, value) -> {
          if (metric == Metric.THROUGHPUT || measurement.values().size() == 1) {
            print("    %s: %s", metric.title(), metric.format(value));
          }
          if (metric == Metric.FAILURES && value > 0) {
            print(
                "    %s requests have failed; see %s",
                metric.format(value), settings.directories.logs());
          }
        });
  }

  /** The running cluster of a system, or a new one that is warmed up. */
  private Cluster cluster(RaftSystem system) throws IOException, InterruptedException {
    var running = clusters.get(system);
    if (running != null) {
      return running;
    }
    var cluster = Cluster.start(system, settings.directories, settings.electionTimeout);
    clusters.put(system, cluster);
    if (!settings.warmUp.isZero()) {
      warmUp(cluster, workloads(system));
    }
    return cluster;
  }

  private List<Workload> workloads(RaftSystem system) {
    return steps.stream()
        .filter(step -> step.system().equals(system))
        .map(Step::workload)
        .distinct()
        .toList();
  }

  /** Runs those of writes and reads that are measured, so that the JVMs have compiled them. */
  private void warmUp(Cluster cluster, List<Workload> workloads) throws InterruptedException {
    for (var operation : List.of(Operation.WRITE, Operation.READ)) {
      if (workloads.stream().anyMatch(each -> each.operation() == operation)) {
        var payload = workloads.get(0).payloadBytes();
        var most = workloads.stream().mapToInt(Workload::inFlight).max().orElseThrow();
        var inFlight = Math.min(most, WARM_UP_IN_FLIGHT);
        warmUp(cluster, Workload.of(operation, payload).withInFlight(inFlight));
      }
    }
  }

  /** Runs a load until the compilers have hardly anything left to do. */
  private void warmUp(Cluster cluster, Workload workload) throws InterruptedException {
    var began = System.nanoTime();
    var compilers = 0.0;
    var passed = 0L;
    do {
      var slice = Math.min(settings.warmUp.toNanos(), WARM_UP_SLICE.toNanos());
      var load = cluster.load(workload, Duration.ZERO, Duration.ofNanos(slice));
      compilers = load.values().getOrDefault(Metric.COMPILERS, 0.0);
      passed = System.nanoTime() - began;
    } while (compilers > WARM_COMPILERS && passed < settings.warmUp.toNanos());
    print(
        "    %s: warmed up for %d s; compilers take %.0f %% of a processor",
        workload.title(), passed / 1_000_000_000, compilers);
  }

  private Measurement measure(Cluster cluster, Workload workload)
      throws IOException, InterruptedException {
    return switch (workload.operation()) {
      case WRITE, READ -> cluster.load(workload, settings.settle, settings.measured);
      case READ_WITHOUT_QUORUM -> cluster.readWithoutQuorum();
      case FAIL_OVER -> cluster.failOver(workload);
      case RECOVERY -> cluster.recover(workload);
    };
  }

  /** The end of the steps from this one on, with the clusters that they start. */
  private String expectedEnd(int next) {
    var left = Duration.ZERO;
    var running = new HashSet<>(clusters.keySet());
    for (var i = next; i < steps.size(); i++) {
      var step = steps.get(i);
      if (!settings.keepsClusters && i > next && !step.sharesClusterWith(steps.get(i - 1))) {
        running.clear();
      }
      if (running.add(step.system())) {
        left = left.plus(ESTIMATED_START).plus(settings.warmUp);
      }
      left = left.plus(estimate(step.workload().operation()));
    }
    return String.format(
        "ends at about %s, in %d min",
        LocalTime.now().plus(left).format(HOURS_AND_MINUTES), (left.toSeconds() + 59) / 60);
  }

  private Duration estimate(Operation operation) {
    return switch (operation) {
      case WRITE, READ -> settings.settle.plus(settings.measured);
      case READ_WITHOUT_QUORUM, FAIL_OVER -> ESTIMATED_FAILURE;
      case RECOVERY -> ESTIMATED_RECOVERY;
    };
  }

  private static void print(String format, Object... values) {
    System.out.printf(format + "%n", values);
  }
}
