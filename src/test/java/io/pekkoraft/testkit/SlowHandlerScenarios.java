package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.testkit.CountingStateMachine.Count;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Simulated scenarios in which handlers are slow. */
public final class SlowHandlerScenarios {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private SlowHandlerScenarios() {}

  /** Runs the handler actors even for a mutant. */
  private static void run(long seed, String settings, Consumer<Cluster> scenario) {
    ScopedValue.where(NodeConfig.HANDLERS_IN_PLACE, false)
        .run(() ->
            Simulation.of(CountingStateMachine::new)
                .peers(3)
                .settings(settings)
                .seed(seed)
                .run(cluster -> {
                  cluster.replicate(new Mark("first"), 3);
                  scenario.accept(cluster);
                  cluster.peers().forEach(peer -> cluster.slowHandler(peer, Duration.ZERO));
                }));
  }

  private static RaftStatus status(Cluster cluster, PeerId peer) {
    return cluster.status(peer).orElseThrow(() -> new AssertionError(peer + " does not answer"));
  }

  /** Gives a follower 20 s of work that the other peers have finished, and returns it. */
  private static PeerId withBacklog(Cluster cluster, PeerId leader) {
    var slow = cluster.others(leader).get(cluster.random().nextInt(2));
    cluster.slowHandler(slow, Duration.ofMillis(500));
    for (var i = 0; i < 40; i++) {
      cluster.propose(leader, new Mark("backlog " + i));
    }
    cluster.runFor(Duration.ofSeconds(3));
    return slow;
  }

  /** Random faults of all kinds, while single commands block random peers for up to 4 s. */
  public static void chaos(long seed) {
    var duration = Duration.ofSeconds(20);
    Simulation.of(Registers::new)
        .peers(3)
        .seed(seed)
        .settings(Chaos.settings(seed))
        .checkHistory(RegisterOrder::requireLinearizable)
        .run(cluster -> {
          for (var second = 1; second < duration.toSeconds() - 5; second++) {
            cluster.later(Duration.ofSeconds(second), () -> blockOnce(cluster));
          }
          Chaos.run(
              cluster,
              duration,
              new Registers.Workload().withSessionClients(2).withGroupClients(1));
        });
  }

  private static void blockOnce(Cluster cluster) {
    var peers = List.copyOf(cluster.peers());
    var peer = peers.get(cluster.random().nextInt(peers.size()));
    cluster.slowHandler(peer, Duration.ofMillis(cluster.random().nextInt(200, 4000)));
    cluster.later(Duration.ofMillis(150), () -> cluster.slowHandler(peer, Duration.ZERO));
  }

  public static void blockedForAMinute(long seed) {
    run(
        seed,
        "",
        cluster -> {
          var leader = cluster.awaitLeader();
          var term = status(cluster, leader).term();
          cluster.peers().forEach(peer -> cluster.slowHandler(peer, MINUTE));

          var write = cluster.propose(leader, new Mark("blocks"));
          cluster.runFor(Duration.ofSeconds(59));
          var stale =
              cluster.read(
                  leader,
                  new Count(),
                  ReadConsistency.atLeast(status(cluster, leader).lastApplied()));
          cluster.runFor(Duration.ofMillis(100));

          assertThat(stale.outcome())
              .as("a read of the earlier state")
              .isEqualTo(Request.Outcome.DONE);
          assertThat(stale.result()).isEqualTo(1);
          assertThat(write.outcome()).isNotEqualTo(Request.Outcome.DONE);
          cluster.runFor(Duration.ofSeconds(2));
          assertThat(write.outcome()).isEqualTo(Request.Outcome.DONE);
          cluster.peers().forEach(peer -> assertThat(status(cluster, peer).term()).isEqualTo(term));
        });
  }

  public static void blockedLeaderRefusesCommands(long seed) {
    run(
        seed,
        "proposals.max-pending = 10",
        cluster -> {
          var leader = cluster.awaitLeader();
          cluster.slowHandler(leader, Duration.ofSeconds(5));
          cluster.propose(leader, new Mark("blocks"));
          cluster.runFor(Duration.ofMillis(100));
          cluster.slowHandler(leader, Duration.ZERO);

          var writes =
              IntStream.range(0, 30)
                  .mapToObj(i -> cluster.propose(leader, new Mark("w" + i)))
                  .toList();
          cluster.runFor(Duration.ofMillis(100));

          assertThat(writes).filteredOn(it -> it.outcome() == Request.Outcome.REFUSED).hasSize(21);
          cluster.runFor(Duration.ofSeconds(5));
          assertThat(writes).filteredOn(it -> it.outcome() == Request.Outcome.DONE).hasSize(9);
        });
  }

  public static void crashWithBackloggedFollower(long seed) {
    run(
        seed,
        "",
        cluster -> {
          var leader = cluster.awaitLeader();
          var slow = withBacklog(cluster, leader);

          cluster.crash(leader);

          assertThat(cluster.awaitLeader()).isEqualTo(cluster.others(leader, slow).getFirst());
        });
  }

  public static void transferWithBackloggedFollower(long seed) {
    run(
        seed,
        "",
        cluster -> {
          var leader = cluster.awaitLeader();
          var term = status(cluster, leader).term();
          var slow = withBacklog(cluster, leader);

          cluster.admin().transfer(leader, Optional.of(slow));
          cluster.runFor(Duration.ofSeconds(1));
          assertThat(status(cluster, leader).term()).as("the term after a refusal").isEqualTo(term);

          cluster.admin().transfer(leader, Optional.empty());
          cluster.await("a new term", () -> status(cluster, leader).term().isNewerThan(term));
          assertThat(cluster.awaitLeader()).isEqualTo(cluster.others(leader, slow).getFirst());
        });
  }

  public static void onlyBackloggedFollowerCanWin(long seed) {
    run(
        seed,
        "",
        cluster -> {
          var leader = cluster.awaitLeader();
          var slow = withBacklog(cluster, leader);
          var fast = cluster.others(leader, slow).getFirst();
          cluster.isolate(fast);
          var last = cluster.propose(leader, new Mark("last"));
          cluster.await("the last write", () -> last.outcome() == Request.Outcome.DONE);

          cluster.crash(leader);
          cluster.heal(fast);

          cluster.await(
              "the fast peer leads",
              Duration.ofSeconds(8),
              () -> cluster.leader().equals(Optional.of(fast)));
          var next = cluster.propose(fast, new Mark("next"));
          cluster.await(
              "the next write",
              Duration.ofSeconds(1),
              () -> next.outcome() == Request.Outcome.DONE);
        });
  }

  public static void snapshotDuringBatch(long seed) {
    run(
        seed,
        "snapshots { min-entries = 5, max-entries = 5, keep-size = 0 }",
        cluster -> {
          var leader = cluster.awaitLeader();
          var slow = cluster.others(leader).getFirst();
          cluster.slowHandler(slow, Duration.ofSeconds(10));
          cluster.replicate(new Mark("blocks"), 3);
          cluster.slowHandler(slow, Duration.ZERO);
          cluster.isolate(slow);
          for (var i = 0; i < 30; i++) {
            cluster.replicate(new Mark("missed " + i), 2);
          }

          cluster.heal(slow);
          cluster.runFor(Duration.ofSeconds(12));

          assertThat(status(cluster, slow).lastApplied())
              .isEqualTo(status(cluster, leader).lastApplied());
          assertThat(cluster.applied(slow)).isEqualTo(cluster.applied(leader));
        });
  }

  public static void blockedFollowerBoundsItsLog(long seed) {
    run(
        seed,
        "snapshots { min-entries = 1, max-entries = 1, max-size = 32768, max-log-size = 65536 }",
        cluster -> {
          var leader = cluster.awaitLeader();
          var slow = cluster.others(leader).getFirst();
          // With all applied entries in a snapshot, the follower cannot free memory with another
          // one.
          cluster.runFor(Duration.ofSeconds(1));
          cluster.slowHandler(slow, MINUTE);
          cluster.replicate(new Mark("blocks"), 3);
          cluster.slowHandler(slow, Duration.ZERO);

          for (var i = 0; i < 80; i++) {
            cluster.replicate(new Mark(i + "x".repeat(4096)), 2);
          }

          var status = status(cluster, slow);
          assertThat(status.lastIndex().value() - status.lastApplied().value())
              .as("the entries of 4 KiB that wait in the blocked follower")
              .isBetween(10L, 40L);
          cluster.runFor(MINUTE);
        });
  }
}
