package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.ScenarioDsl.LOW_LIMITS;
import static io.pekkoraft.mutants.ScenarioDsl.elections;
import static io.pekkoraft.mutants.ScenarioDsl.others;
import static io.pekkoraft.mutants.ScenarioDsl.propose;
import static io.pekkoraft.mutants.ScenarioDsl.require;
import static io.pekkoraft.mutants.ScenarioDsl.requireSameLeader;
import static io.pekkoraft.mutants.ScenarioDsl.runForMillis;
import static io.pekkoraft.mutants.ScenarioDsl.simulation;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus.FollowerStatus.State;
import io.pekkoraft.testkit.Chaos;
import io.pekkoraft.testkit.Cluster;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import io.pekkoraft.testkit.Registers;
import java.time.Duration;
import java.util.SplittableRandom;

/**
 * Basic simulated scenarios of elections, replication and reads. The mutation tests run them
 * through {@link Scenario}.
 */
final class Scenarios {
  private Scenarios() {}

  // Random faults.

  /** Random faults, with three or five peers. */
  static void chaos(long seed) {
    var random = new SplittableRandom(seed);
    simulation(random.nextBoolean() ? 3 : 5, seed)
        .settings(random.nextBoolean() ? LOW_LIMITS : "")
        .run(cluster -> runChaos(cluster, Duration.ofSeconds(10)));
  }

  /** Random faults with short election timeouts, so that leaders change often. */
  static void shortTimeouts(long seed) {
    var random = new SplittableRandom(seed);
    var heartbeatMillis = 2 + random.nextInt(8);
    simulation(random.nextBoolean() ? 3 : 5, seed)
        .settings(random.nextBoolean() ? LOW_LIMITS : "")
        .settings(
            elections(Duration.ofMillis(heartbeatMillis), 3 * heartbeatMillis, 6 * heartbeatMillis))
        .run(cluster -> runChaos(cluster, Duration.ofSeconds(3)));
  }

  /** Elections overlap, and voters crash. No term may have two leaders (§5.2). */
  static void overlappingElections(long seed) {
    simulation(3, seed)
        .settings(elections(Duration.ofMillis(4), 12, 20))
        .run(cluster -> {
          var random = new SplittableRandom(seed);
          cluster.slowDisks(Duration.ofMillis(2));
          cluster.network().varyLatency(Duration.ofMillis(10));
          cluster.network().delayReplies(Duration.ofMillis(40));
          for (var i = 0; i < 60; i++) {
            runForMillis(cluster, 10 + random.nextInt(60));
            cluster.restart(PeerId.of("p" + (1 + random.nextInt(3))));
          }
        });
  }

  private static void runChaos(Cluster cluster, Duration duration) {
    Chaos.run(cluster, duration, n -> new Mark("c" + n));
  }

  /** Each read must be as consistent as requested, whatever faults occur. */
  static void reads(long seed) {
    PaperScenarios.registers(seed)
        .settings(elections(Duration.ofMillis(10), 30, 60))
        .settings("reads.lease = on")
        .run(cluster -> Chaos.run(cluster, Duration.ofSeconds(10), new Registers.Workload()));
  }

  // Few or no faults.

  /** Without faults, leader and term stay the same (§5.2). */
  static void withoutFaults(long seed) {
    simulation(3, seed)
        .run(cluster ->
            requireSameLeader(cluster, cluster.awaitLeader(), () -> runForMillis(cluster, 10_000)));
  }

  /** A follower that no longer receives its leader's messages must not cause an election. */
  static void oneWayLink(long seed) {
    simulation(3, seed)
        .run(cluster -> {
          var leader = cluster.awaitLeader();
          requireSameLeader(
              cluster,
              leader,
              () -> {
                cluster.network().cut(leader, others(cluster, leader).get(0));
                runForMillis(cluster, 3_000);
                cluster.heal();
                runForMillis(cluster, 1_000);
              });
        });
  }

  /**
   * A follower that was isolated for a while must not cause an election when it reconnects (thesis
   * §9.6).
   */
  static void isolatedFollower(long seed) {
    simulation(3, seed)
        .run(cluster -> {
          var leader = cluster.awaitLeader();
          var follower = others(cluster, leader).get(0);
          requireSameLeader(
              cluster,
              leader,
              () -> {
                cluster.isolate(follower);
                runForMillis(cluster, 3_000);
                cluster.heal(follower);
                runForMillis(cluster, 1_000);
              });
        });
  }

  /** Messages are lost for less than an election timeout; then the follower catches up. */
  static void shortOutage(long seed) {
    simulation(3, seed)
        .settings(LOW_LIMITS)
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 3);
          var leader = cluster.awaitLeader();
          var follower = others(cluster, leader).get(0);
          requireSameLeader(
              cluster,
              leader,
              () -> {
                cluster.isolate(follower);
                propose(cluster, leader, 10);
                runForMillis(cluster, 50);
                cluster.heal(follower);
                runForMillis(cluster, 1_000);
                var applied = cluster.applied(follower).size();
                require(
                    applied == 11,
                    "a follower isolated for 60 ms must apply 11 commands within 1 s, but it"
                        + " has applied %d",
                    applied);
              });
        });
  }

  /**
   * After a follower has answered a probe, the leader must change that follower's progress from
   * {@code PROBE} back to {@code REPLICATE}.
   */
  static void replicatingAgain(long seed) {
    simulation(3, seed)
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 3);
          var leader = cluster.awaitLeader();
          var follower = others(cluster, leader).get(0);
          cluster.isolate(follower);
          propose(cluster, leader, 3);
          cluster.heal(follower);
          runForMillis(cluster, 200);
          require(
              cluster.status(leader).orElseThrow().followers().get(follower).state()
                  == State.REPLICATE,
              "the leader must stop probing a follower that has answered");
        });
  }

  /**
   * A follower rejects entries that arrive out of order. The leader's resending must not cause a
   * flood of messages.
   */
  static void reorderedMessages(long seed) {
    simulation(3, seed)
        .settings("replication { max-batch-size = 1, max-in-flight-messages = 64 }")
        .run(cluster -> {
          var leader = cluster.awaitLeader();
          cluster.network().varyLatency(Duration.ofMillis(100));
          cluster.network().delayReplies(Duration.ofMillis(100));
          var before = cluster.network().messages();
          propose(cluster, leader, 200);
          for (var i = 0; i < 10; i++) {
            runForMillis(cluster, 100);
            var sent = cluster.network().messages() - before;
            require(sent < 4_000, "expected fewer than 4000 messages, but %d were sent", sent);
          }
        });
  }

  /** The followers notice that their leader was restarted, and do not wait for a timeout. */
  static void restartedLeader(long seed) {
    simulation(3, seed)
        .settings("election-timeout { min = 2s, max = 4s }")
        .run(cluster -> {
          cluster.startFailureDetectors();
          cluster.replicate(new Mark("before"), 3);
          runForMillis(cluster, 200);
          cluster.restart(cluster.awaitLeader());
          cluster.await(
              "a new leader before an election timeout has passed",
              Duration.ofMillis(1500),
              () -> cluster.leader().isPresent());
        });
  }
}
