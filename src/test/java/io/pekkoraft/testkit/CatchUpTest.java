package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.Seeds;
import io.pekkoraft.WithoutLogging;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests in the simulator that a lagging follower catches up from the log entries that the other
 * peers retain in their journals after a snapshot.
 */
@Tag("simulated")
@ExtendWith(WithoutLogging.class)
@FullTier
class CatchUpTest {
  private static final int SEEDS = Seeds.count(3);
  private static final String SMALL_MEMORY =
      "snapshots { min-entries = 20, max-entries = 20, max-size = 2000, max-log-size = 2000 }";

  private static void write(Cluster cluster, int commands) {
    var leader = cluster.awaitLeader();
    for (var i = 0; i < commands; i++) {
      cluster.propose(leader, new Mark("c" + cluster.random().nextLong()));
      cluster.runFor(Duration.ofMillis(10));
    }
  }

  @Test
  @DisplayName(
      "a follower that was away needs no snapshot, even if the others have restarted; then all"
          + " journals shrink")
  void shortAbsence() {
    var runs =
        Simulation.of(CountingStateMachine::new)
            .peers(3)
            .settings(SMALL_MEMORY)
            .overSeeds(
                SEEDS,
                cluster -> {
                  write(cluster, 110);
                  var absent = cluster.others(cluster.awaitLeader()).get(0);
                  cluster.crash(absent);
                  write(cluster, 500);
                  cluster.others(absent).forEach(cluster::crash);
                  cluster.peers().forEach(cluster::start);
                  write(cluster, 100);
                  cluster.replicate(new Mark("last"), 3);
                  assertThat(cluster.peers())
                      .allSatisfy(
                          id -> assertThat(cluster.disk(id).journalBytes()).isLessThan(5000));
                });
    assertThat(runs)
        .allSatisfy(run ->
            assertThat(run.coverage().of(Coverage.Kind.SNAPSHOT))
                .containsKey("entries sent from the journal")
                .doesNotContainKey("sent"));
  }

  @Test
  @DisplayName(
      "one slow transfer is enough, although the writes meanwhile exceed the memory and keep-size")
  void longTransfer() {
    Simulation.of(CountingStateMachine::new)
        .peers(3)
        .settings(SMALL_MEMORY)
        .settings("snapshots { keep-size = 0, chunk-size = 1, window-size = 1 }")
        .overSeeds(
            SEEDS,
            cluster -> {
              write(cluster, 10);
              var leader = cluster.awaitLeader();
              var absent = cluster.others(leader).get(0);
              cluster.crash(absent);
              write(cluster, 100);
              cluster.start(absent);
              cluster.network().slow(leader, absent, Duration.ofMillis(50));
              write(cluster, 120);
              assertThat(cluster.status(leader).orElseThrow().followers().get(absent).state())
                  .isEqualTo(RaftStatus.FollowerStatus.State.SNAPSHOT);
              write(cluster, 1080);
              assertThat(cluster.status(absent).orElseThrow().lastApplied().value())
                  .isGreaterThan(1280);
            });
  }
}
