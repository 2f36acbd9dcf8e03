package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.PaperStories.registers;
import static io.pekkoraft.mutants.StoryDsl.elections;
import static io.pekkoraft.mutants.StoryDsl.others;
import static io.pekkoraft.mutants.StoryDsl.pass;
import static io.pekkoraft.mutants.StoryDsl.propose;
import static io.pekkoraft.mutants.StoryDsl.require;
import static io.pekkoraft.mutants.StoryDsl.requireSameLeader;
import static io.pekkoraft.mutants.StoryDsl.simulation;

import io.pekkoraft.PeerId;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.testkit.Cluster;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import io.pekkoraft.testkit.Registers;
import io.pekkoraft.testkit.Request;
import java.time.Duration;
import java.util.Optional;

/**
 * Stories (simulated test scenarios) of leaders that step down or transfer leadership, and of reads
 * that must not return stale state.
 */
final class SteppingDownStories {
  private static final String LEASES = "reads.lease = on\n";
  private static final Registers.Get GET = new Registers.Get("k");

  private SteppingDownStories() {}

  /** A leader that can send but not receive steps down (thesis §6.2). */
  static void leaderWithoutReplies(long seed) {
    simulation(3, seed)
        .run(
            cluster -> {
              var leader = cluster.awaitLeader();
              others(cluster, leader).forEach(other -> cluster.network().cut(other, leader));
              pass(cluster, 700);
              require(
                  cluster.status(leader).map(status -> !status.isLeader()).orElse(false),
                  "a leader without replies steps down within 700 ms");
            });
  }

  /** The target of a transfer is isolated, so the leader keeps its leadership (thesis §3.10). */
  static void failedTransfer(long seed) {
    simulation(3, seed)
        .run(
            cluster -> {
              cluster.replicate(new Mark("before"), 3);
              var leader = cluster.awaitLeader();
              var target = others(cluster, leader).get(0);
              cluster.isolate(target);
              propose(cluster, leader, 1);
              requireSameLeader(
                  cluster,
                  leader,
                  () -> {
                    cluster.admin().transfer(leader, Optional.of(target));
                    pass(cluster, 300);
                    cluster.heal(target);
                    pass(cluster, 300);
                  });
              cluster.replicate(new Mark("after"), 3);
            });
  }

  /**
   * The target of a transfer was isolated; it catches up and then becomes leader (thesis §3.10).
   */
  static void transfer(long seed) {
    simulation(3, seed)
        .run(
            cluster -> {
              cluster.replicate(new Mark("before"), 3);
              var leader = cluster.awaitLeader();
              var successor = others(cluster, leader).get(0);
              cluster.isolate(successor);
              propose(cluster, leader, 5);
              cluster.heal(successor);
              cluster.admin().transfer(leader, Optional.of(successor));
              pass(cluster, 400);
              require(
                  cluster.leader().equals(Optional.of(successor)),
                  "the target of the transfer becomes leader at the first attempt");
            });
  }

  /**
   * A former leader receives late replies to messages that it sent while it still led. These
   * replies must not confirm its leadership for a new read (thesis §6.4).
   */
  static void lateReplies(long seed) {
    registers(seed)
        .settings(elections(Duration.ofMillis(20), 60, 600))
        .run(
            cluster -> {
              var old = cluster.awaitLeader();
              var next = others(cluster, old).get(0);
              var late = others(cluster, old).get(1);
              cluster.network().varyLatency(Duration.ofMillis(1));
              cluster.network().delayReplies(Duration.ofMillis(800));
              for (var i = 0; i < 30; i++) {
                cluster.propose(old, new Registers.Put("k", "sent " + i));
              }
              pass(cluster, 5);
              cluster.network().makeReliable();
              cluster.network().cut(old, next);
              cluster.network().cut(old, late);
              cluster.network().cut(next, old);
              readWhileAnotherLeads(cluster, old, ReadConsistency.linearizable());
            });
  }

  /**
   * A follower must not use a duplicate of an earlier ReadIndex reply for a later read (thesis
   * §6.4).
   */
  static void duplicateReplies(long seed) {
    registers(seed)
        .run(
            cluster -> {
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
        .run(
            cluster -> {
              cluster.replicate(new Registers.Put("k", "before"), 3);
              var old = cluster.awaitLeader();
              cluster.isolate(old);
              readWhileAnotherLeads(cluster, old, ReadConsistency.lease());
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
        .run(
            cluster -> {
              cluster.replicate(new Registers.Put("k", "before"), 3);
              var random = cluster.random();
              for (var i = 0; i < 20; i++) {
                var old = cluster.awaitLeader();
                var follower = others(cluster, old).get(0);
                var next = others(cluster, old).get(1);
                cluster.network().cut(old, next);
                cluster.network().cut(next, old);
                cluster.network().cut(old, follower);
                pass(cluster, 31 + random.nextInt(8));
                cluster.disk(next).stall(Duration.ofMillis(5 + random.nextInt(15)));
                cluster.network().heal(old, follower);
                readWhileAnotherLeads(cluster, old, ReadConsistency.lease());
                cluster.heal();
              }
            });
  }

  /**
   * A leader starts a leadership transfer and receives no messages, so it does not learn that the
   * target was elected. It must no longer answer reads from its lease (thesis §6.4.1).
   */
  static void leaseDuringTransfer(long seed) {
    registers(seed)
        .settings(LEASES + elections(Duration.ofMillis(10), 30, 200))
        .run(
            cluster -> {
              cluster.replicate(new Registers.Put("k", "before"), 3);
              var old = cluster.awaitLeader();
              pass(cluster, 50);
              others(cluster, old).forEach(other -> cluster.network().cut(other, old));
              cluster.admin().transfer(old, Optional.of(others(cluster, old).get(0)));
              readWhileAnotherLeads(cluster, old, ReadConsistency.lease());
            });
  }

  /** For at least 300 ms, reads from {@code old} and writes to any other peer that is a leader. */
  private static void readWhileAnotherLeads(
      Cluster cluster, PeerId old, ReadConsistency consistency) {
    for (var i = 0; i < 150; i++) {
      for (var other : others(cluster, old)) {
        if (cluster.status(other).orElseThrow().isLeader()) {
          cluster.propose(other, new Registers.Put("k", "after " + cluster.time().toNanos()));
          pass(cluster, 1);
        }
      }
      cluster.read(old, GET, consistency);
      pass(cluster, 2);
    }
  }
}
