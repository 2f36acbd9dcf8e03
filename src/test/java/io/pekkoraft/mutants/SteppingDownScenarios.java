package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.PaperScenarios.registers;
import static io.pekkoraft.mutants.ScenarioDsl.elections;
import static io.pekkoraft.mutants.ScenarioDsl.others;
import static io.pekkoraft.mutants.ScenarioDsl.propose;
import static io.pekkoraft.mutants.ScenarioDsl.require;
import static io.pekkoraft.mutants.ScenarioDsl.requireSameLeader;
import static io.pekkoraft.mutants.ScenarioDsl.runForMillis;
import static io.pekkoraft.mutants.ScenarioDsl.simulation;

import io.pekkoraft.PeerId;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.testkit.Cluster;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import io.pekkoraft.testkit.Registers;
import io.pekkoraft.testkit.Request;
import java.time.Duration;
import java.util.Optional;

/**
 * Simulated scenarios of leaders that step down or transfer leadership, and of reads that must not
 * return outdated state. The mutation tests run them through {@link Scenario}.
 */
final class SteppingDownScenarios {
  private static final String LEASES = "reads.lease = on\n";
  private static final Registers.Get GET = new Registers.Get("k");

  private SteppingDownScenarios() {}

  /** A leader that can send but not receive steps down (thesis §6.2). */
  static void leaderWithoutReplies(long seed) {
    simulation(3, seed)
        .run(cluster -> {
          var leader = cluster.awaitLeader();
          others(cluster, leader).forEach(other -> cluster.network().cut(other, leader));
          runForMillis(cluster, 700);
          require(
              cluster.status(leader).map(status -> !status.isLeader()).orElse(false),
              "a leader without replies steps down within 700 ms");
        });
  }

  /**
   * The successor is isolated, so the transfer fails and the leader stays the same (thesis §3.10).
   */
  static void failedTransfer(long seed) {
    simulation(3, seed)
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 3);
          var leader = cluster.awaitLeader();
          var successor = others(cluster, leader).get(0);
          cluster.isolate(successor);
          propose(cluster, leader, 1);
          requireSameLeader(
              cluster,
              leader,
              () -> {
                cluster.admin().transfer(leader, Optional.of(successor));
                runForMillis(cluster, 300);
                cluster.heal(successor);
                runForMillis(cluster, 300);
              });
          cluster.replicate(new Mark("after"), 3);
        });
  }

  /**
   * In a transfer, a successor that lacks entries catches up and then becomes leader (thesis
   * §3.10).
   */
  static void transfer(long seed) {
    simulation(3, seed)
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 3);
          var leader = cluster.awaitLeader();
          var successor = others(cluster, leader).get(0);
          cluster.isolate(successor);
          propose(cluster, leader, 5);
          cluster.heal(successor);
          cluster.admin().transfer(leader, Optional.of(successor));
          runForMillis(cluster, 400);
          require(
              cluster.leader().equals(Optional.of(successor)),
              "the successor becomes leader at the first attempt");
        });
  }

  /**
   * A former leader receives late replies to messages that it sent while it still led. These
   * replies must not confirm its leadership for a new read (thesis §6.4).
   */
  static void lateReplies(long seed) {
    registers(seed)
        .settings(elections(Duration.ofMillis(20), 60, 600))
        .run(cluster -> {
          var oldLeader = cluster.awaitLeader();
          var nextLeader = others(cluster, oldLeader).get(0);
          var follower = others(cluster, oldLeader).get(1);
          cluster.network().varyLatency(Duration.ofMillis(1));
          cluster.network().delayReplies(Duration.ofMillis(800));
          for (var i = 0; i < 30; i++) {
            cluster.propose(oldLeader, new Registers.Put("k", "sent " + i));
          }
          runForMillis(cluster, 5);
          cluster.network().makeReliable();
          cluster.network().cut(oldLeader, nextLeader);
          cluster.network().cut(oldLeader, follower);
          cluster.network().cut(nextLeader, oldLeader);
          readWhileAnotherLeads(cluster, oldLeader, ReadConsistency.linearizable());
        });
  }

  /**
   * A follower must not use a duplicate of an earlier ReadIndex reply for a later read (thesis
   * §6.4).
   */
  static void duplicateReplies(long seed) {
    registers(seed)
        .run(cluster -> {
          var leader = cluster.awaitLeader();
          var follower = others(cluster, leader).get(0);
          cluster.network().varyLatency(Duration.ofMillis(1));
          cluster.network().delayReplies(Duration.ofMillis(60));
          for (var i = 0; i < 40; i++) {
            awaitReply(cluster, cluster.read(follower, GET, ReadConsistency.follower()));
            awaitReply(cluster, cluster.propose(leader, new Registers.Put("k", "v" + i)));
            awaitReply(cluster, cluster.read(follower, GET, ReadConsistency.follower()));
          }
        });
  }

  private static void awaitReply(Cluster cluster, Request<?> request) {
    cluster.await(
        "a reply to " + request.message(), () -> request.outcome() != Request.Outcome.PENDING);
  }

  /**
   * The lease of an isolated leader has expired when another peer becomes leader (thesis §6.4.1).
   */
  static void lease(long seed) {
    registers(seed)
        .settings(LEASES + elections(Duration.ofMillis(10), 30, 200))
        .run(cluster -> {
          cluster.replicate(new Registers.Put("k", "before"), 3);
          var oldLeader = cluster.awaitLeader();
          cluster.isolate(oldLeader);
          readWhileAnotherLeads(cluster, oldLeader, ReadConsistency.lease());
        });
  }

  /**
   * A follower that no longer hears from its leader grants a pre-vote to another peer. Then the
   * link is restored, and the follower's replies renew the leader's lease. The follower must not
   * vote for the other peer during that lease (thesis §6.4.1).
   */
  static void renewedLease(long seed) {
    registers(seed)
        .settings(LEASES + elections(Duration.ofMillis(10), 30, 60))
        .run(cluster -> {
          cluster.replicate(new Registers.Put("k", "before"), 3);
          var random = cluster.random();
          for (var i = 0; i < 20; i++) {
            var oldLeader = cluster.awaitLeader();
            var follower = others(cluster, oldLeader).get(0);
            var nextLeader = others(cluster, oldLeader).get(1);
            cluster.network().cut(oldLeader, nextLeader);
            cluster.network().cut(nextLeader, oldLeader);
            cluster.network().cut(oldLeader, follower);
            runForMillis(cluster, 31 + random.nextInt(8));
            cluster.disk(nextLeader).stall(Duration.ofMillis(5 + random.nextInt(15)));
            cluster.network().heal(oldLeader, follower);
            readWhileAnotherLeads(cluster, oldLeader, ReadConsistency.lease());
            cluster.heal();
          }
        });
  }

  /**
   * A leader starts a leadership transfer and receives no messages, so it does not learn that the
   * successor was elected. It must no longer answer reads from its lease (thesis §6.4.1).
   */
  static void leaseDuringTransfer(long seed) {
    registers(seed)
        .settings(LEASES + elections(Duration.ofMillis(10), 30, 200))
        .run(cluster -> {
          cluster.replicate(new Registers.Put("k", "before"), 3);
          var oldLeader = cluster.awaitLeader();
          runForMillis(cluster, 50);
          others(cluster, oldLeader).forEach(other -> cluster.network().cut(other, oldLeader));
          cluster.admin().transfer(oldLeader, Optional.of(others(cluster, oldLeader).get(0)));
          readWhileAnotherLeads(cluster, oldLeader, ReadConsistency.lease());
        });
  }

  /**
   * For at least 300 ms, reads from {@code oldLeader} and writes to any other peer that is a
   * leader.
   */
  private static void readWhileAnotherLeads(
      Cluster cluster, PeerId oldLeader, ReadConsistency consistency) {
    for (var i = 0; i < 150; i++) {
      for (var other : others(cluster, oldLeader)) {
        if (cluster.status(other).orElseThrow().isLeader()) {
          cluster.propose(other, new Registers.Put("k", "after " + cluster.time().toNanos()));
          runForMillis(cluster, 1);
        }
      }
      cluster.read(oldLeader, GET, consistency);
      runForMillis(cluster, 2);
    }
  }
}
