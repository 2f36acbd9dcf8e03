package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.ScenarioDsl.LOW_LIMITS;
import static io.pekkoraft.mutants.ScenarioDsl.elections;
import static io.pekkoraft.mutants.ScenarioDsl.others;
import static io.pekkoraft.mutants.ScenarioDsl.propose;
import static io.pekkoraft.mutants.ScenarioDsl.runForMillis;
import static io.pekkoraft.mutants.ScenarioDsl.simulation;
import static io.pekkoraft.mutants.ScenarioDsl.term;
import static io.pekkoraft.mutants.ScenarioDsl.watch;
import static io.pekkoraft.mutants.ScenarioDsl.watchForLeader;

import io.pekkoraft.testkit.Cluster;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import io.pekkoraft.testkit.Registers;
import io.pekkoraft.testkit.Simulation;
import java.time.Duration;
import java.util.List;

/**
 * Simulated scenarios for the safety rules of the Raft paper and the thesis. The mutation tests run
 * them through {@link Scenario}.
 */
final class PaperScenarios {
  private PaperScenarios() {}

  /**
   * A peer with a long log that ends in an old term loses an election against a peer with a short
   * log that ends in a newer term (§5.4.1).
   */
  static void longLog(long seed) {
    simulation(3, seed).run(cluster -> diverge(cluster, 20, 1));
  }

  /**
   * A follower replaces its log from the first conflicting entry on, and keeps the entries before
   * that entry (§5.3).
   */
  static void conflictingTail(long seed) {
    simulation(3, seed).settings(LOW_LIMITS).run(cluster -> diverge(cluster, 3, 10));
  }

  /**
   * Isolates a leader with entries that no other peer has. A new leader commits different entries.
   * Then the new leader is isolated, and the old leader is reconnected.
   *
   * @param uncommitted the number of entries that only the old leader has
   * @param committed the number of entries that the new leader commits
   */
  private static void diverge(Cluster cluster, int uncommitted, int committed) {
    cluster.replicate(new Mark("before"), 3);
    var oldLeader = cluster.awaitLeader();
    cluster.isolate(oldLeader);
    propose(cluster, oldLeader, uncommitted);
    for (var i = 0; i < committed; i++) {
      cluster.replicate(new Mark("committed " + i), 2);
    }
    var newLeader = cluster.awaitLeader();
    cluster.isolate(newLeader);
    cluster.heal(oldLeader);
    runForMillis(cluster, 2_000);
  }

  /**
   * A minority of two out of five peers elects no leader, even if replies arrive more than once
   * (§5.2).
   */
  static void minority(long seed) {
    simulation(5, seed)
        .settings(elections(Duration.ofMillis(5), 15, 30))
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 5);
          var leader = cluster.awaitLeader();
          var minority = others(cluster, leader).subList(0, 2);
          cluster.network().partition(minority, others(cluster, minority.get(0), minority.get(1)));
          propose(cluster, leader, 1);
          cluster.network().varyLatency(Duration.ofMillis(1));
          cluster.network().delayReplies(Duration.ofMillis(10));
          runForMillis(cluster, 3_000);
        });
  }

  /**
   * A leader is paused. Afterwards it first handles the proposals that arrived meanwhile, and only
   * then learns of the new leader. It must store the entries that it appended, although it steps
   * down (thesis §10.2.1).
   */
  static void pausedLeader(long seed) {
    simulation(3, seed)
        .settings("election-timeout.max = 2 s")
        .run(cluster -> {
          var leader = cluster.awaitLeader();
          cluster.pause(leader, Duration.ofMillis(1_800));
          runForMillis(cluster, 100);
          propose(cluster, leader, 3);
          runForMillis(cluster, 2_500);
        });
  }

  /**
   * A leader that is elected again must ignore a delayed acknowledgement from its earlier term
   * (§5.3).
   */
  static void lateAcknowledgement(long seed) {
    simulation(5, seed)
        .settings(elections(Duration.ofMillis(10), 30, 60))
        .run(PaperScenarios::lateAcknowledgement);
  }

  private static void lateAcknowledgement(Cluster cluster) {
    cluster.replicate(new Mark("before"), 5);
    var leader = cluster.awaitLeader();
    var follower = others(cluster, leader).get(0);
    // One follower acknowledges the leader's entries, and the reply is delayed for a long time.
    cluster.network().varyLatency(Duration.ofMillis(1));
    cluster.network().delayReplies(Duration.ofSeconds(2));
    cluster.network().partition(List.of(leader, follower), others(cluster, leader, follower));
    propose(cluster, leader, 20);
    // Another leader replaces these entries on both peers.
    cluster.heal();
    cluster.isolate(leader);
    cluster.isolate(follower);
    var secondLeader = cluster.awaitLeader();
    cluster.heal(follower);
    cluster.heal(leader);
    cluster.replicate(new Mark("instead"), 5);
    // Only the first leader receives the second leader's last entry, so the first is elected again.
    cluster
        .network()
        .partition(List.of(leader, secondLeader), others(cluster, leader, secondLeader));
    propose(cluster, secondLeader, 1);
    cluster.heal();
    cluster.isolate(secondLeader);
    cluster.awaitLeader();
    // The follower receives nothing from the leader, but the follower's messages still arrive.
    cluster.network().cut(leader, follower);
    // With a stalled disk on another peer, only the late acknowledgement could complete a quorum.
    runForMillis(cluster, 5);
    cluster
        .disk(others(cluster, leader, follower, secondLeader).get(0))
        .stall(Duration.ofSeconds(2));
    propose(cluster, leader, 30);
    runForMillis(cluster, 2_000);
  }

  /**
   * A peer that has seen a newer term without voting in it remembers the term after a crash, and
   * rejects the entries of a leader of an older term (§5.1).
   */
  static void oldTerm(long seed) {
    simulation(5, seed)
        .run(cluster -> {
          var oldLeader = cluster.awaitLeader();
          var lagging = others(cluster, oldLeader).get(0);
          cluster.isolate(lagging);
          cluster.isolate(oldLeader);
          propose(cluster, oldLeader, 5);
          cluster.replicate(new Mark("committed"), 3);
          cluster.heal(lagging);
          cluster.replicate(new Mark("seen by the late peer"), 4);
          cluster.crash(lagging);
          cluster.heal();
          cluster
              .network()
              .partition(List.of(oldLeader, lagging), others(cluster, oldLeader, lagging));
          cluster.start(lagging);
          runForMillis(cluster, 1_000);
        });
  }

  /**
   * A leader with a stalled disk does not commit entries that it would lose in a crash (thesis
   * §10.2.1).
   */
  static void lostTail(long seed) {
    simulation(3, seed)
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 3);
          var leader = cluster.awaitLeader();
          var follower = others(cluster, leader).get(0);
          var isolated = others(cluster, leader, follower).get(0);
          cluster.isolate(isolated);
          cluster.disk(leader).stall(Duration.ofSeconds(1));
          propose(cluster, leader, 1);
          runForMillis(cluster, 20);
          cluster.isolate(follower);
          cluster.restart(leader);
          cluster.heal(isolated);
          runForMillis(cluster, 1_000);
        });
  }

  /**
   * Figure 8: an entry of an older term is not committed merely because a quorum has stored it. A
   * peer without the entry may still be elected and overwrite it (§5.4.2).
   */
  static void figure8(long seed) {
    simulation(5, seed)
        .settings(LOW_LIMITS)
        .settings(elections(Duration.ofMillis(10), 30, 60))
        .run(PaperScenarios::figure8);
  }

  private static void figure8(Cluster cluster) {
    cluster.replicate(new Mark("before"), 5);
    // (a) S1 is leader and replicates an entry only to S2.
    var s1 = cluster.awaitLeader();
    var s2 = others(cluster, s1).get(0);
    var rest = others(cluster, s1, s2);
    cluster.network().partition(List.of(s1, s2), rest);
    propose(cluster, s1, 1);
    runForMillis(cluster, 5);
    var oldEntryIndex = cluster.status(s1).orElseThrow().lastIndex();
    // (b) S5 is elected in a newer term, and is isolated with its own entry at once.
    var s5 = watchForLeader(cluster, rest, term(cluster, s1));
    cluster.isolate(s5);
    // (c) S1 or S2 is leader again and replicates the old entry to S3, so a quorum has it.
    var s3 = others(cluster, s1, s2, s5).get(0);
    var s4 = others(cluster, s1, s2, s3, s5).get(0);
    cluster.isolate(s4);
    cluster.heal(s3);
    var reelected = watchForLeader(cluster, List.of(s1, s2), term(cluster, s5));
    watch(
        cluster,
        reelected + " commits the entry at " + oldEntryIndex,
        () -> cluster.status(reelected).orElseThrow().commitIndex().isAtLeast(oldEntryIndex));
    // (d) The last term of S5 is newer than that of the old entry, so S5 can be elected, unless
    // (e) an entry of the leader's own term is stored on a quorum as well.
    cluster.isolate(s1);
    cluster.isolate(s2);
    cluster.heal(s4);
    cluster.heal(s5);
    cluster.replicate(new Mark("after"), 3);
  }

  /** An isolated leader answers no linearizable read, because there may be a newer leader (§8). */
  static void isolatedRead(long seed) {
    registers(seed)
        .run(cluster -> {
          cluster.replicate(new Registers.Put("k", "before"), 3);
          var oldLeader = cluster.awaitLeader();
          cluster.isolate(oldLeader);
          cluster.replicate(new Registers.Put("k", "after"), 2);
          cluster.read(oldLeader, new Registers.Get("k"));
          runForMillis(cluster, 1_000);
        });
  }

  /** A simulation of three peers that store key-value registers, checked for linearizability. */
  static Simulation registers(long seed) {
    return Simulation.of(Registers::new)
        .peers(3)
        .seed(seed)
        .linearizable(Registers.OnKey.class, Registers.OnKey::key);
  }
}
