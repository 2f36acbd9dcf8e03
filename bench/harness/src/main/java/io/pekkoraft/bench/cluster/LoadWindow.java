package io.pekkoraft.bench.cluster;

import static io.pekkoraft.bench.cluster.Cluster.LIMIT;

import io.pekkoraft.bench.load.ResourceUsage;
import io.pekkoraft.bench.load.Workload;
import io.pekkoraft.bench.results.Measurement;
import io.pekkoraft.bench.results.Metric;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/**
 * One load on a running cluster. The counters of all processes are read before the first request
 * and after the last reply, so reading them does not disturb the load.
 */
public final class LoadWindow {
  private static final Duration SLOW_SYNC = Duration.ofMillis(2);

  /** The first use of a large store creates its keys. */
  private static final Duration OPEN_LIMIT = Duration.ofMinutes(10);

  private final Cluster cluster;
  private final Workload workload;
  private final RemotePeer leader;
  private final RemotePeer caller;
  private final Counters before;

  private record Counters(
      ResourceUsage usage, long allocated, long calls, long syncs, Map<Path, Long> switches) {}

  /** Waits for a leader, and prepares the caller. */
  public LoadWindow(Cluster cluster, Workload workload) throws IOException, InterruptedException {
    this.cluster = cluster;
    this.workload = workload;
    this.leader = cluster.leader(workload);
    this.caller = cluster.caller(workload, leader);
    caller.ask("open " + workload, OPEN_LIMIT);
    this.before = counters(cluster);
  }

  private static Counters counters(Cluster cluster) throws InterruptedException {
    var allocated = 0L;
    for (var process : cluster.processes()) {
      allocated += Long.parseLong(process.ask("allocated", LIMIT));
    }
    var pids = cluster.pids();
    return new Counters(
        ResourceUsage.of(pids),
        allocated,
        ResourceUsage.readsAndWrites(pids) + cluster.preload().calls(),
        cluster.preload().syncs(),
        ResourceUsage.threadSwitches(pids));
  }

  /**
   * Runs the load, once, and checks its results.
   *
   * @param settle the part of the load before the window
   * @param window the part that determines the rate and the latencies
   */
  public Measurement run(Duration settle, Duration window) throws InterruptedException {
    var isSlow = workload.variant() == Workload.Variant.SLOW;
    cluster.preload().leastSyncTime(isSlow ? SLOW_SYNC : Duration.ZERO);
    var command = "load " + settle.toMillis() + " " + window.toMillis();
    var load = Measurement.parse(caller.ask(command, LIMIT.plus(settle).plus(window)));
    var after = counters(cluster);
    cluster.preload().leastSyncTime(Duration.ZERO);
    if (isSlow && load.get(Metric.ACKNOWLEDGED) > 0 && after.syncs() == before.syncs()) {
      throw cluster.failure("has called neither fsync nor fdatasync, so no sync was slowed");
    }
    var applied = Long.parseLong(caller.ask("close", LIMIT));
    return withCounts(load, after)
        .with(Metric.MISCOUNT, miscount(workload, load, applied))
        .with(Metric.LEADER_CHANGES, cluster.leader(workload).equals(leader) ? 0 : 1);
  }

  /** A failed command may have been applied or not. */
  static double miscount(Workload workload, Measurement load, long applied) {
    if (workload.operation() == Workload.Operation.READ) {
      return Math.abs((double) applied);
    }
    var surplus = applied - load.get(Metric.ACKNOWLEDGED);
    return surplus < 0 ? -surplus : Math.max(0, surplus - load.get(Metric.FAILURES));
  }

  private Measurement withCounts(Measurement load, Counters after) {
    var count = load.get(Metric.ACKNOWLEDGED);
    var used = after.usage().minus(before.usage());
    var switches = 0L;
    for (var thread : after.switches().entrySet()) {
      switches += thread.getValue() - before.switches().getOrDefault(thread.getKey(), 0L);
    }
    var result =
        load.with(Metric.CPU_TIME, (used.cpuNanos() - used.compilerNanos()) / 1e3 / count)
            .with(Metric.THREAD_SWITCHES, switches / count)
            .with(Metric.COMPILERS, 100.0 * used.compilerNanos() / used.wallNanos());
    if (cluster.system().implementation().isServer()) {
      return result; // The other counters come from a JVM or from the C library.
    }
    return result
        .with(Metric.ALLOCATED, (after.allocated() - before.allocated()) / count)
        .with(Metric.SYSTEM_CALLS, (after.calls() - before.calls()) / count)
        .with(Metric.SYNCS, (after.syncs() - before.syncs()) / count);
  }
}
