package io.pekkoraft.bench.cluster;

import static io.pekkoraft.bench.cluster.Cluster.LIMIT;

import io.pekkoraft.bench.load.Workload;
import io.pekkoraft.bench.load.Workload.Operation;
import io.pekkoraft.bench.load.Workload.Variant;
import io.pekkoraft.bench.results.Measurement;
import io.pekkoraft.bench.results.Metric;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;

/** Measures the cases that {@linkplain Operation#startsCluster have processes of their own}. */
public final class ColdRuns {
  private static final Duration TRAINING = Duration.ofSeconds(2);
  private static final Duration WITHOUT_QUORUM = Duration.ofSeconds(2);
  private static final int RECOVERED_ENTRIES = 1_000_000;
  private static final Workload ONE_WRITE = Workload.parse("write-1");
  private static final Workload ONE_READ = Workload.parse("read-1");

  private final Cluster.Settings settings;
  private final Duration firstLoad;
  private final Map<RaftSystem, Path> aotCaches = new HashMap<>();

  /**
   * @param firstLoad the duration of the writes after the first leader, also before a failover
   */
  public ColdRuns(Cluster.Settings settings, Duration firstLoad) {
    this.settings = settings;
    this.firstLoad = firstLoad;
  }

  public Measurement measure(RaftSystem system, Workload workload)
      throws IOException, InterruptedException {
    try (var cluster = new Cluster(configured(system, workload), settings)) {
      var began = System.nanoTime();
      cluster.startPeers();
      return switch (workload.operation()) {
        case START -> start(cluster, workload, began);
        case FAILOVER -> failOver(cluster, workload);
        case ISOLATED -> readWithoutQuorum(cluster);
        case RECOVERY -> recover(cluster, workload);
        case WRITE, READ, LOCK -> throw new IllegalArgumentException(workload + " is a warm case");
      };
    }
  }

  private RaftSystem configured(RaftSystem system, Workload workload)
      throws IOException, InterruptedException {
    if (workload.operation() == Operation.RECOVERY) {
      return system.withOptions("-Dbench.config=no-snapshots.conf", "-Xmx4g");
    }
    if (workload.variant() != Variant.AOT) {
      return system;
    }
    if (!aotCaches.containsKey(system)) {
      aotCaches.put(system, train(system, workload));
    }
    // With AOTMode=on, a JVM fails instead of ignoring a cache that it can't use.
    return system.withOptions("-XX:AOTMode=on", "-XX:AOTCache=" + aotCaches.get(system));
  }

  /** Returns the AOT cache of a leader that has served writes. */
  private Path train(RaftSystem system, Workload workload)
      throws IOException, InterruptedException {
    var directory = Files.createTempDirectory(settings.data(), "aot");
    var training = system.withOptions("-XX:AOTCacheOutput=" + directory.resolve("%p.aot"));
    try (var cluster = new Cluster(training, settings)) {
      cluster.startPeers();
      new LoadWindow(cluster, workload).run(Duration.ZERO, TRAINING);
      var leader = cluster.leader(workload);
      cluster.followers(leader).forEach(RemotePeer::end);
      leader.exit();
      try (var files = Files.list(directory)) {
        return files
            .filter(file -> file.toString().endsWith(".aot"))
            .findFirst()
            .orElseThrow(() -> cluster.failure("has written no AOT cache"));
      }
    }
  }

  private Measurement start(Cluster cluster, Workload workload, long began)
      throws IOException, InterruptedException {
    var leader = cluster.leader(workload);
    var elected = System.nanoTime();
    // The time for preparing the caller counts, as time without a write.
    var window = new LoadWindow(cluster, workload);
    var left = Math.max(firstLoad.toNanos() - (System.nanoTime() - elected), 1_000_000);
    var load = window.run(Duration.ZERO, Duration.ofNanos(left));
    var result =
        load.with(Metric.THROUGHPUT, load.get(Metric.THROUGHPUT) * left / firstLoad.toNanos())
            .with(Metric.FIRST_LEADER, (elected - began) / 1e9);
    if (cluster.system().implementation().isServer()) {
      return result;
    }
    var counts = Measurement.parse(leader.ask("compiled", LIMIT));
    return result
        .with(Metric.CLASSES, counts.get(Metric.CLASSES))
        .with(Metric.COMPILATIONS, counts.get(Metric.COMPILATIONS));
  }

  /** Kills the leader under a steady load, and waits until another peer has committed a command. */
  private Measurement failOver(Cluster cluster, Workload workload)
      throws IOException, InterruptedException {
    new LoadWindow(cluster, workload).run(Duration.ZERO, firstLoad);
    var leader = cluster.leader(workload);
    leader.ask("open " + ONE_WRITE, LIMIT);
    leader.send("load 0 " + LIMIT.toMillis());
    // The leader must not always be killed at the same time after a heartbeat.
    Thread.sleep(ThreadLocalRandom.current().nextInt(1500, 2500));
    leader.killServer();
    var killed = System.nanoTime();
    awaitCommit(cluster, cluster.followers(leader));
    return new Measurement().with(Metric.FAIL_OVER, (System.nanoTime() - killed) / 1e6);
  }

  private static void awaitCommit(Cluster cluster, List<RemotePeer> candidates)
      throws InterruptedException {
    candidates.forEach(peer -> peer.send("next-commit " + ONE_WRITE));
    var deadline = System.nanoTime() + LIMIT.toNanos();
    while (candidates.stream().allMatch(peer -> peer.poll().isEmpty())) {
      if (System.nanoTime() - deadline > 0) {
        throw cluster.failure("has committed nothing for " + LIMIT.toSeconds() + " s");
      }
      Thread.sleep(1);
    }
  }

  /** Counts the reads that the leader serves while all followers are stopped. */
  private static Measurement readWithoutQuorum(Cluster cluster)
      throws IOException, InterruptedException {
    new LoadWindow(cluster, ONE_WRITE).run(Duration.ZERO, WITHOUT_QUORUM);
    var leader = cluster.leader(ONE_READ);
    leader.ask("open " + ONE_READ, LIMIT);
    Shell.signal("STOP", cluster.followers(leader).stream().map(RemotePeer::serverPid).toList());
    Thread.sleep(200); // Replies that the followers have sent before may still arrive.
    var reads = leader.ask("count " + WITHOUT_QUORUM.toMillis(), LIMIT);
    return new Measurement().with(Metric.READS_WITHOUT_QUORUM, Double.parseDouble(reads));
  }

  /** Fills the logs, kills all peers, and restarts them. */
  private static Measurement recover(Cluster cluster, Workload workload)
      throws IOException, InterruptedException {
    for (var written = 0.0; written < RECOVERED_ENTRIES; ) {
      var load = new LoadWindow(cluster, workload).run(Duration.ZERO, Duration.ofMillis(200));
      if (!load.faults().isEmpty()) {
        throw cluster.failure("can't fill its log: " + load.faults());
      }
      written += load.get(Metric.ACKNOWLEDGED);
    }
    cluster.kill();
    var began = System.nanoTime();
    cluster.startPeers();
    awaitCommit(cluster, cluster.processes());
    return new Measurement().with(Metric.RECOVERY, (System.nanoTime() - began) / 1e9);
  }
}
