package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.ScenarioDsl.elections;
import static io.pekkoraft.mutants.ScenarioDsl.others;
import static io.pekkoraft.mutants.ScenarioDsl.runForMillis;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.ReadConsistency;
import io.pekkoraft.testkit.Chaos;
import io.pekkoraft.testkit.Cluster;
import io.pekkoraft.testkit.Registers;
import io.pekkoraft.testkit.Request.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Simulated scenarios in which clients retry commands and read in sessions (thesis §6.3). The
 * mutation tests run them through {@link Scenario}.
 */
final class ClientScenarios {
  private ClientScenarios() {}

  /** Clients retry their commands while sessions expire. No command may take effect twice. */
  static void expiringSessions(long seed) {
    var random = new SplittableRandom(seed);
    PaperScenarios.registers(seed)
        .settings(elections(Duration.ofMillis(10), 30, 60))
        .settings(
            """
            sessions { expire-after = %d ms, max-in-flight = 64 }
            client { max-in-flight = %d, resend-after = %d ms, timeout = %d ms }
            snapshots { min-entries = 10, max-entries = 30, keep-size = 4 KiB }
            """
                .formatted(
                    random.nextBoolean() ? 60 : 400,
                    random.nextBoolean() ? 2 : 32,
                    random.nextBoolean() ? 20 : 60,
                    random.nextBoolean() ? 300 : 2000))
        .run(cluster ->
            Chaos.run(
                cluster, Duration.ofSeconds(5), new Registers.Workload().withSessionClients(4)));
  }

  /** Clients without a session send commands. No command may take effect twice. */
  static void commandsWithoutSession(long seed) {
    PaperScenarios.registers(seed)
        .settings(elections(Duration.ofMillis(10), 30, 60))
        .run(cluster ->
            Chaos.run(
                cluster, Duration.ofSeconds(5), new Registers.Workload().withGroupClients(2)));
  }

  /** Duplicates of a command arrive after its reply. The command must take effect only once. */
  static void lateDuplicates(long seed) {
    PaperScenarios.registers(seed)
        .settings(elections(Duration.ofMillis(50), 500, 1000))
        .settings("client { max-in-flight = 2, resend-after = 20 ms }")
        .run(cluster -> {
          cluster.awaitLeader();
          makeNetworkUnreliable(cluster);
          var client = cluster.newClient();
          for (var i = 0; i < 40; i++) {
            client.propose(new Registers.Put("k" + i % 4, "v" + i));
            runForMillis(cluster, 40);
          }
        });
  }

  /**
   * A client sends commands without waiting, over a network that reorders them, while another
   * client evicts its session. The commands must take effect in order.
   */
  static void pipelinedCommands(long seed) {
    PaperScenarios.registers(seed)
        .settings(elections(Duration.ofMillis(50), 500, 1000))
        .settings("sessions.max-sessions = 1")
        .run(cluster -> {
          cluster.awaitLeader();
          var client = cluster.newClient();
          var rival = cluster.newClient();
          cluster.network().delayReplies(Duration.ofMillis(100));
          cluster.network().varyLatency(Duration.ofMillis(10));
          for (var round = 0; round < 6; round++) {
            for (var i = 0; i < 5; i++) {
              client.propose(new Registers.Put("k" + i, "v" + round));
            }
            cluster.await("the commands end", () -> client.pending() == 0);
            rival.propose(new Registers.Put("other", "v" + round));
            cluster.await("the rival's command ends", () -> rival.pending() == 0);
          }
        });
  }

  /** A client's read must not return an older state than the client's previous read. */
  static void monotonicReads(long seed) {
    PaperScenarios.registers(seed)
        .settings(elections(Duration.ofMillis(50), 500, 1000))
        .run(cluster -> {
          var leader = cluster.awaitLeader();
          makeNetworkUnreliable(cluster);
          var client = cluster.newClient();
          for (var i = 0; i < 100; i++) {
            cluster.propose(leader, new Registers.Put("k", "v" + i));
            if (client.pending() == 0) {
              client.readInSession(new Registers.Get("k"));
            }
            runForMillis(cluster, 20);
          }
        });
  }

  /**
   * A peer is cut off while the others go on writing. It must answer the reads that its state
   * allows, whether it has led or followed, and no others.
   */
  static void readsWithoutLeader(long seed) {
    PaperScenarios.registers(seed)
        .run(cluster -> {
          var leader = cluster.awaitLeader();
          var cutOff = seed % 2 == 0 ? leader : others(cluster, leader).get(0);
          cluster.propose(leader, new Registers.Put("k", "before"));
          runForMillis(cluster, 500);
          var seen = cluster.status(cutOff).orElseThrow().lastApplied();
          cluster.isolate(cutOff);
          runForMillis(cluster, 3_000);
          cluster.propose(cluster.awaitLeader(), new Registers.Put("k", "after"));
          runForMillis(cluster, 3_000);

          var get = new Registers.Get("k");
          var recent = cluster.read(cutOff, get, ReadConsistency.stale(Duration.ofSeconds(1)));
          var old = cluster.read(cutOff, get, ReadConsistency.stale(Duration.ofHours(1)));
          var atIndex = cluster.read(cutOff, get, ReadConsistency.atLeast(seen));
          runForMillis(cluster, 10);
          assertThat(List.of(recent.outcome(), old.outcome(), atIndex.outcome()))
              .containsExactly(Outcome.REFUSED, Outcome.DONE, Outcome.DONE);
        });
  }

  /** A client's reads must include its own writes. */
  static void readsOwnWrites(long seed) {
    PaperScenarios.registers(seed)
        .settings(elections(Duration.ofMillis(50), 500, 1000))
        .run(cluster -> {
          cluster.awaitLeader();
          makeNetworkUnreliable(cluster);
          var client = cluster.newClient();
          for (var i = 0; i < 20; i++) {
            client.propose(new Registers.Put("k", "v" + i));
            cluster.await("the write ends", () -> client.pending() == 0);
            client.readInSession(new Registers.Get("k"));
            cluster.await("the read ends", () -> client.pending() == 0);
          }
        });
  }

  /**
   * A leader replicates a command and receives no reply, so it steps down and can't tell the client
   * the outcome. Before the client finds the next leader, the client's session is evicted. The
   * command must not take effect twice.
   */
  static void evictedSession(long seed) {
    PaperScenarios.registers(seed)
        .settings("sessions.max-sessions = 1")
        .run(cluster -> {
          var leader = cluster.awaitLeader();
          var client = cluster.newClient();
          client.propose(new Registers.Put("k", "before"));
          runForMillis(cluster, 100);
          others(cluster, leader).forEach(follower -> cluster.network().cut(follower, leader));
          client.propose(new Registers.Put("k", "after"));
          runForMillis(cluster, 100);
          cluster.newClient().propose(new Registers.Put("other", "x"));
          runForMillis(cluster, 1_000);
        });
  }

  /** Delays replies, and loses or duplicates some messages. */
  private static void makeNetworkUnreliable(Cluster cluster) {
    cluster.network().varyLatency(Duration.ofMillis(100));
    cluster.network().delayReplies(Duration.ofMillis(100));
  }
}
