package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.ScenarioDsl.require;
import static io.pekkoraft.mutants.ScenarioDsl.runForMillis;
import static io.pekkoraft.mutants.ScenarioDsl.simulation;
import static io.pekkoraft.mutants.ScenarioDsl.term;
import static io.pekkoraft.mutants.ScenarioDsl.watch;
import static io.pekkoraft.mutants.ScenarioDsl.watchForLeader;

import io.pekkoraft.PeerId;
import io.pekkoraft.testkit.Cluster;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import java.time.Duration;

/**
 * Simulated scenarios in which peers lose the end of their log or their snapshot, and must be
 * repaired. The mutation tests run them through {@link Scenario}.
 */
final class RepairScenarios {
  private static final int ALL_WRITES = 1000;

  private RepairScenarios() {}

  private static boolean isIntact(Cluster cluster, PeerId peer) {
    return cluster
        .status(peer)
        .filter(status -> status.leader().isPresent() && status.dataLoss().isEmpty())
        .isPresent();
  }

  /**
   * Only the leader, which is down, still has a committed entry. The other two must wait for it.
   */
  static void lostEnd(long seed) {
    simulation(3, seed)
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 3);
          var leader = cluster.awaitLeader();
          var damaged = cluster.others(leader).get(0);
          var behind = cluster.others(leader).get(1);
          cluster.crash(behind);
          cluster.replicate(new Mark("acknowledged"), 2);

          cluster.crash(leader);
          cluster.loseEndOfLog(damaged, 1);
          cluster.start(damaged);
          cluster.start(behind);
          runForMillis(cluster, 1000);
          cluster.restart(damaged);
          runForMillis(cluster, 1000);

          cluster.start(leader);
          cluster.await("the peer is repaired", () -> isIntact(cluster, damaged));
          runForMillis(cluster, 100);
          cluster.crash(leader);
          cluster.restart(damaged);
          cluster.replicate(new Mark("after"), 2);
        });
  }

  /** A peer forgets the term in which it has helped to replace a leader, and meets that leader. */
  static void forgottenTerm(long seed) {
    simulation(3, seed)
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 3);
          var deposed = cluster.awaitLeader();
          var term = term(cluster, deposed);
          var pauseEnd = cluster.time().plusSeconds(3);
          cluster.isolate(deposed);
          cluster.pause(deposed, Duration.ofSeconds(3));
          var leader = watchForLeader(cluster, cluster.others(deposed), term);
          var damaged = cluster.others(deposed, leader).get(0);
          cluster.replicate(new Mark("acknowledged"), 2);

          cluster.isolate(leader);
          cluster.loseEndOfLog(damaged, ALL_WRITES);
          cluster.start(damaged);
          cluster.heal(deposed);
          cluster.runFor(pauseEnd.minus(cluster.time()));
          cluster.propose(deposed, new Mark("conflicting"));
          runForMillis(cluster, 1000);
        });
  }

  /** A peer crashes while its leader refills it, and must still count as incomplete. */
  static void crashDuringRepair(long seed) {
    simulation(3, seed)
        .settings(ScenarioDsl.LOW_LIMITS)
        .run(cluster -> {
          var leader = cluster.awaitLeader();
          var damaged = cluster.others(leader).get(0);
          ScenarioDsl.propose(cluster, leader, 50);
          cluster.replicate(new Mark("before"), 3);

          cluster.restoreOldCopy(damaged, ALL_WRITES);
          cluster.start(damaged);
          watch(
              cluster,
              "the leader refills the peer",
              () ->
                  cluster
                      .status(damaged)
                      .filter(status -> status.lastIndex().value() > 10)
                      .isPresent());
          cluster.isolate(damaged);
          cluster.restart(damaged);
          runForMillis(cluster, 100);

          require(
              cluster.status(damaged).orElseThrow().dataLoss().isPresent(),
              "a peer is incomplete until it has all acknowledged entries again");
        });
  }

  /** A follower of an idle group loses entries, with or without knowing it. */
  static void idleGroup(long seed) {
    simulation(3, seed)
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 3);
          var damaged = cluster.others(cluster.awaitLeader()).get(0);
          runForMillis(cluster, 500);

          if (seed % 2 == 0) {
            cluster.restoreOldCopy(damaged, 1);
          } else {
            cluster.loseEndOfLog(damaged, 1);
          }
          cluster.start(damaged);
          runForMillis(cluster, 2000);

          require(
              isIntact(cluster, damaged) && cluster.appliedBy(new Mark("before")) == 3,
              "an idle group repairs a peer within 2 s");
        });
  }

  /** Two of three peers lose their snapshots. They elect the third, which repairs them. */
  static void lostSnapshots(long seed) {
    simulation(3, seed)
        .settings("snapshots { min-entries = 5, max-entries = 5, keep-size = 0 }")
        .run(cluster -> {
          for (var i = 0; i < 11; i++) {
            cluster.replicate(new Mark("x" + i), 3);
          }
          runForMillis(cluster, 100);
          var intact = cluster.others(cluster.awaitLeader()).get(0);

          cluster.others(intact).forEach(cluster::loseSnapshots);
          cluster.others(intact).forEach(cluster::start);
        });
  }

  /** A new peer loses its snapshot before its log has reached the first configuration. */
  static void lostSnapshotOfNewPeer(long seed) {
    simulation(3, seed)
        .settings("replication { max-batch-size = 1, max-in-flight-messages = 1 }")
        .run(cluster -> {
          for (var i = 0; i < 40; i++) {
            cluster.replicate(new Mark("x" + i), 3);
          }
          var added = PeerId.of("new");
          cluster.join(added);
          cluster.settings(added, "snapshots { min-entries = 5, max-entries = 5 }");
          cluster.restart(added);
          cluster
              .admin()
              .change(
                  cluster.awaitLeader(),
                  cluster.members().orElseThrow().change().addLearner(added));
          cluster.await("it has applied some entries", () -> cluster.applied(added).size() > 5);
          cluster.isolate(added);
          runForMillis(cluster, 100);

          cluster.loseSnapshots(added);
          cluster.start(added);
          cluster.heal();
          cluster.await("the peer is repaired", () -> isIntact(cluster, added));
        });
  }

  /** The leader is down, and the only other peer with a committed entry has lost its snapshot. */
  static void onlyLogWithoutState(long seed) {
    simulation(3, seed)
        .settings("snapshots { min-entries = 10, max-entries = 10, keep-size = 0 }")
        .run(cluster -> {
          for (var i = 0; i < 11; i++) {
            cluster.replicate(new Mark("x" + i), 3);
          }
          runForMillis(cluster, 100);
          var leader = cluster.awaitLeader();
          var damaged = cluster.others(leader).get(0);
          var behind = cluster.others(leader).get(1);
          cluster.crash(behind);
          cluster.replicate(new Mark("acknowledged"), 2);
          cluster.crash(leader);
          cluster.loseSnapshots(damaged);
          cluster.start(damaged);
          cluster.start(behind);
          cluster.await("the peer is repaired", () -> isIntact(cluster, damaged));
          cluster.replicate(new Mark("after"), 2);
        });
  }
}
