package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.ScenarioDsl.elections;
import static io.pekkoraft.mutants.ScenarioDsl.others;
import static io.pekkoraft.mutants.ScenarioDsl.propose;
import static io.pekkoraft.mutants.ScenarioDsl.require;
import static io.pekkoraft.mutants.ScenarioDsl.runForMillis;
import static io.pekkoraft.mutants.ScenarioDsl.simulation;

import io.pekkoraft.PeerId;
import io.pekkoraft.testkit.Chaos;
import io.pekkoraft.testkit.Cluster;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import io.pekkoraft.testkit.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.SplittableRandom;

/**
 * Simulated scenarios of snapshots and log compaction (§7). The mutation tests run them through
 * {@link Scenario}.
 */
final class SnapshotScenarios {
  private static final String FREQUENT_SNAPSHOTS =
      "snapshots { min-entries = 5, max-entries = 5, keep-size = 0, resend-after-heartbeats = 3"
          + " }";

  private SnapshotScenarios() {}

  /**
   * Random faults with short logs, so that a peer that was down or isolated may need a snapshot.
   */
  static void snapshots(long seed) {
    var random = new SplittableRandom(seed);
    var minEntries = 1 + random.nextInt(8);
    simulation(random.nextBoolean() ? 3 : 5, seed)
        .settings(random.nextBoolean() ? ScenarioDsl.LOW_LIMITS : "")
        .settings(elections(Duration.ofMillis(10), 30, 60))
        .settings(
            """
            snapshots { min-entries = %d, max-entries = %d, keep-size = %d KiB }
            snapshots { chunk-size = 20, window-size = 60, resend-after-heartbeats = %d }
            """
                .formatted(
                    minEntries,
                    minEntries + random.nextInt(5),
                    random.nextInt(4),
                    1 + random.nextInt(4)))
        .run(cluster -> Chaos.run(cluster, Duration.ofSeconds(8), n -> new Mark("c" + n)));
  }

  /**
   * An isolated leader appends many entries that it cannot commit. The other peers commit different
   * entries at those indexes and compact their logs. A snapshot must then replace the former
   * leader's conflicting entries.
   */
  static void snapshotOverConflict(long seed) {
    simulation(3, seed)
        .settings(FREQUENT_SNAPSHOTS)
        .settings("wal.max-write-size = 1")
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 3);
          var oldLeader = cluster.awaitLeader();
          cluster.isolate(oldLeader);
          propose(cluster, oldLeader, 40);
          for (var i = 0; i < 12; i++) {
            cluster.replicate(new Mark("committed " + i), 2);
          }
          cluster.heal(oldLeader);
          runForMillis(cluster, 1_000);
          cluster.replicate(new Mark("after"), 3);
        });
  }

  /**
   * An isolated follower reconnects to a group under load. It must install a snapshot and then
   * receive the entries that follow the snapshot.
   */
  static void snapshotUnderLoad(long seed) {
    simulation(3, seed)
        .settings(FREQUENT_SNAPSHOTS)
        .settings("snapshots { chunk-size = 8, window-size = 8 }")
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 3);
          var leader = cluster.awaitLeader();
          var follower = others(cluster, leader).get(0);
          cluster.isolate(follower);
          propose(cluster, leader, 30);
          cluster.heal(follower);
          cluster.network().slow(leader, follower, Duration.ofMillis(10));
          propose(cluster, leader, 300);
          var applied = cluster.applied(follower).size();
          require(
              applied > 200,
              "a follower must receive the entries after its snapshot, but it has applied"
                  + " only %d commands",
              applied);
        });
  }

  /**
   * A follower stays down while the log reaches its size limit. The other peers must compact their
   * logs and continue to accept commands.
   */
  static void crashedFollower(long seed) {
    simulation(3, seed)
        .settings("snapshots { min-entries = 50, max-entries = 50, keep-size = 20 KiB }")
        .settings("snapshots { max-size = 500, max-log-size = 500 }")
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 3);
          var leader = cluster.awaitLeader();
          cluster.crash(others(cluster, leader).get(0));
          var requests = new ArrayList<Request<Integer>>();
          for (var i = 0; i < 100; i++) {
            requests.add(cluster.propose(leader, new Mark("x" + i)));
            runForMillis(cluster, 30);
          }
          require(
              requests.subList(90, 100).stream()
                  .anyMatch(request -> request.outcome() == Request.Outcome.DONE),
              "a full log must be compacted, so that commands are accepted again");
        });
  }

  /**
   * Disk operations may take longer than the leader waits before it resends snapshot chunks. A
   * follower must still install the snapshot.
   */
  static void slowDisks(long seed) {
    simulation(3, seed)
        .settings(FREQUENT_SNAPSHOTS)
        .settings("snapshots { chunk-size = 16, window-size = 64, resend-after-heartbeats = 1 }")
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 3);
          var leader = cluster.awaitLeader();
          var follower = others(cluster, leader).get(0);
          cluster.isolate(follower);
          propose(cluster, leader, 30);
          runForMillis(cluster, 300);
          cluster.slowDisks(Duration.ofMillis(20));
          cluster.heal(follower);
          cluster.await(
              "a follower installs a snapshot although the disks are slow",
              Duration.ofSeconds(20),
              () -> cluster.applied(follower).size() > 25);
        });
  }

  /** All peers restart from snapshots, and still have the configuration. */
  static void restartedFromSnapshots(long seed) {
    simulation(3, seed)
        .settings(FREQUENT_SNAPSHOTS)
        .run(cluster -> {
          for (var i = 0; i < 20; i++) {
            cluster.replicate(new Mark("x" + i), 3);
          }
          var leader = cluster.awaitLeader();
          restartAll(cluster);
          for (var i = 0; i < 20; i++) {
            cluster.replicate(new Mark("y" + i), 3);
          }
          cluster.isolate(leader);
          cluster.replicate(new Mark("z"), 2);
          cluster.heal();
          restartAll(cluster);
          cluster.replicate(new Mark("end"), 3);
        });
  }

  private static void restartAll(Cluster cluster) {
    var ids = new ArrayList<PeerId>(cluster.peers());
    ids.forEach(cluster::crash);
    ids.forEach(cluster::start);
  }
}
