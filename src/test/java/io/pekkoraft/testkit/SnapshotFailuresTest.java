package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Seeds;
import io.pekkoraft.WithoutLogging;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@Tag("simulated")
@ExtendWith(WithoutLogging.class)
@FullTier
class SnapshotFailuresTest {
  private static final int SEEDS = Seeds.count(5);
  private static final int ENTRIES_PER_SNAPSHOT = 10;
  private static final String SNAPSHOT_SETTINGS =
      """
      snapshots {
        min-entries = %d
        max-entries = %d
        keep-size = 0
        resend-after-heartbeats = 4
      }
      """
          .formatted(ENTRIES_PER_SNAPSHOT, ENTRIES_PER_SNAPSHOT);

  private static List<Simulation.Run> overSeeds(
      int peers, String settings, Consumer<Cluster> scenario) {
    return Simulation.of(CountingStateMachine::new)
        .peers(peers)
        .settings(SNAPSHOT_SETTINGS)
        .settings(settings)
        .overSeeds(SEEDS, scenario);
  }

  private static PeerId follower(Cluster cluster) {
    return cluster.others(cluster.awaitLeader()).get(0);
  }

  /**
   * Replicates {@code count} commands, one after the other, each to at least {@code peers} peers.
   */
  private static void commit(Cluster cluster, String prefix, int count, int peers) {
    for (var i = 0; i < count; i++) {
      cluster.replicate(new Mark(prefix + i), peers);
    }
  }

  private static long entriesInLog(Cluster cluster, PeerId id) {
    var status = cluster.status(id).orElseThrow();
    return status.lastIndex().value() - status.firstIndex().value() + 1;
  }

  @Test
  @DisplayName("while a follower is isolated, the logs of the other peers stay short")
  void logsStayShort() {
    overSeeds(
        3,
        "",
        cluster -> {
          cluster.replicate(new Mark("before"), 3);
          var isolated = follower(cluster);
          cluster.isolate(isolated);
          for (var i = 0; i < 150; i++) {
            cluster.replicate(new Mark("c" + i), 2);
            if (i > 50) {
              cluster
                  .connected()
                  .forEach(id ->
                      assertThat(entriesInLog(cluster, id))
                          .as("entries in the log of %s", id)
                          .isLessThan(5 * ENTRIES_PER_SNAPSHOT));
            }
          }
          cluster.heal(isolated);
          cluster.replicate(new Mark("after"), 3);
        });
  }

  @Test
  @DisplayName("the configuration survives compactions and restarts")
  void configurationSurvives() {
    overSeeds(
        4,
        "",
        cluster -> {
          cluster.replicate(new Mark("before"), 4);
          var leader = cluster.awaitLeader();
          var removed = follower(cluster);
          var configuration = cluster.status(leader).orElseThrow().configuration();
          cluster.admin().change(leader, configuration.change().remove(removed));
          var rest = cluster.others(removed);
          cluster.await(
              "the peer is removed", () -> rest.stream().allMatch(id -> hasVoters(cluster, id, 3)));
          commit(cluster, "one", 2 * ENTRIES_PER_SNAPSHOT, 3);
          rest.forEach(cluster::restart);
          commit(cluster, "two", 2 * ENTRIES_PER_SNAPSHOT, 3);
          rest.forEach(cluster::restart);
          cluster.replicate(new Mark("end"), 3);
          rest.forEach(id -> {
            assertThat(hasVoters(cluster, id, 3)).as("%s knows three voters", id).isTrue();
            assertThat(cluster.disk(id).snapshots().committed()).isNotEmpty();
          });
        });
  }

  private static boolean hasVoters(Cluster cluster, PeerId id, int voters) {
    return cluster.status(id).stream()
        .anyMatch(status ->
            status.configuration().configuration().voters().size() == voters
                && !status.configuration().configuration().isJoint());
  }

  /** Crashes the peer at a random moment within the next 30 ms. */
  private static void crashSoon(Cluster cluster, PeerId victim) {
    cluster.later(
        Duration.ofNanos(1 + cluster.random().nextLong(30_000_000)), () -> cluster.crash(victim));
  }

  @Test
  @DisplayName(
      "a follower catches up although it crashes at a random step of installing a snapshot under"
          + " load")
  void crashDuringInstall() {
    overSeeds(
        3,
        "snapshots { chunk-size = 8, window-size = 16 }, wal.max-write-size = 1",
        cluster -> {
          cluster.replicate(new Mark("before"), 3);
          for (var round = 0; round < 8; round++) {
            var isolated = follower(cluster);
            cluster.isolate(isolated);
            commit(cluster, "away" + round + "-", 2 * ENTRIES_PER_SNAPSHOT, 2);
            cluster.heal(isolated);
            crashSoon(cluster, isolated);
            for (var i = 0; i < 15; i++) {
              var command = "r" + round + "-" + i;
              cluster.lastLeader().ifPresent(leader -> cluster.propose(leader, new Mark(command)));
              cluster.runFor(Duration.ofMillis(2));
            }
            cluster.start(isolated);
            cluster.replicate(new Mark("round" + round), 3);
          }
        });
  }

  @Test
  @DisplayName("under load, a follower catches up with at most two snapshots")
  void atMostTwoSnapshots() {
    var runs =
        overSeeds(
            3,
            // keep-size covers the entries in flight, but not all the entries that are appended
            // during a snapshot transfer.
            "snapshots { chunk-size = 8, window-size = 8, keep-size = 30 KiB }",
            cluster -> {
              cluster.replicate(new Mark("before"), 3);
              var leader = cluster.awaitLeader();
              var isolated = follower(cluster);
              cluster.isolate(isolated);
              commit(cluster, "away", 9 * ENTRIES_PER_SNAPSHOT, 2);
              cluster.heal(isolated);
              cluster.network().slow(leader, isolated, Duration.ofMillis(10));
              for (var i = 0; i < 400; i++) {
                cluster.propose(leader, new Mark("load" + i));
                cluster.runFor(Duration.ofMillis(1));
              }
              cluster.await(
                  "the follower has caught up",
                  () -> cluster.applied(isolated).size() > 9 * ENTRIES_PER_SNAPSHOT + 300);
            });
    for (var run : runs) {
      assertThat(run.coverage().of(Coverage.Kind.SNAPSHOT).get("sent"))
          .as("snapshots sent")
          .isBetween(1L, 2L);
    }
  }

  @Test
  @DisplayName("sending a large snapshot over a slow link causes no election")
  void noElectionDuringSnapshotTransfer() {
    overSeeds(
        3,
        "snapshots { chunk-size = 16, window-size = 64, resend-after-heartbeats = 10 }",
        cluster -> {
          cluster.replicate(new Mark("before"), 3);
          var leader = cluster.awaitLeader();
          var isolated = follower(cluster);
          cluster.isolate(isolated);
          commit(cluster, "x".repeat(200), 3 * ENTRIES_PER_SNAPSHOT, 2);
          cluster.heal(isolated);
          cluster.network().slow(leader, isolated, Duration.ofMillis(40));
          cluster.network().slow(isolated, leader, Duration.ofMillis(40));
          cluster.slowDisks(Duration.ofMillis(5));
          var term = cluster.newestTerm();
          cluster.await(
              "the follower has caught up",
              Duration.ofSeconds(20),
              () -> cluster.applied(isolated).size() > 3 * ENTRIES_PER_SNAPSHOT);
          assertThat(cluster.newestTerm()).isEqualTo(term);
          assertThat(cluster.leader()).contains(leader);
        });
  }

  @Test
  @DisplayName("the leader compacts its log although a crashed follower never restarts")
  void compactsDespiteCrashedFollower() {
    overSeeds(
        3,
        "snapshots { max-size = 500, max-log-size = 500 }",
        cluster -> {
          cluster.replicate(new Mark("before"), 3);
          var crashed = follower(cluster);
          cluster.crash(crashed);
          commit(cluster, "c", 20 * ENTRIES_PER_SNAPSHOT, 2);
          assertThat(cluster.status(cluster.awaitLeader()).orElseThrow().firstIndex())
              .isGreaterThan(LogIndex.of(10 * ENTRIES_PER_SNAPSHOT));
        });
  }
}
