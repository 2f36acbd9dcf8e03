package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.ReadConsistency;
import io.pekkoraft.Seeds;
import io.pekkoraft.WithoutLogging;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Simulations of peers that are too busy to handle messages, or whose timeouts differ from those of
 * the other peers.
 */
@Tag("simulated")
@ExtendWith(WithoutLogging.class)
class BusyScenariosTest {
  private static final int SEEDS = Seeds.count(20);

  private static Simulation simulation() {
    return Simulation.of(CountingStateMachine::new).peers(3);
  }

  @Test
  @DisplayName("a leader that was busy for 240 ms still leads, and all proposals succeed")
  void busyLeader() {
    simulation()
        .settings("election-timeout { min = 300 ms, max = 301 ms }")
        .overSeeds(
            SEEDS,
            cluster -> {
              cluster.replicate(new Mark("first"), 3);
              var leader = cluster.awaitLeader();
              var term = cluster.status(leader).map(RaftStatus::term);
              for (var i = 0; i < 10; i++) {
                cluster.busy(leader, Duration.ofMillis(240));
                var write = cluster.propose(leader, new Mark("busy " + i));
                cluster.runFor(Duration.ofMillis(300));
                assertThat(write.outcome()).isEqualTo(Request.Outcome.DONE);
              }
              assertThat(cluster.status(leader).map(RaftStatus::term)).isEqualTo(term);
            });
  }

  @Test
  @DisplayName(
      "a leader that has seen 400 ms delays does not step down when its only running follower is"
          + " busy for 400 ms")
  void slowFollowerAlone() {
    simulation()
        .settings("election-timeout { min = 150 ms, max = 300 ms, max-extension-factor = 8 }")
        .overSeeds(
            SEEDS,
            cluster -> {
              cluster.replicate(new Mark("first"), 3);
              var leader = cluster.awaitLeader();
              var term = cluster.status(leader).map(RaftStatus::term);
              var followers = cluster.others(leader);
              // The leader observes a delay from each follower, and extends its timeout.
              for (var follower : followers) {
                cluster.busy(follower, Duration.ofMillis(400));
                cluster.runFor(Duration.ofMillis(600));
              }
              cluster.crash(followers.get(0));
              cluster.busy(followers.get(1), Duration.ofMillis(400));
              cluster.runFor(Duration.ofMillis(600));
              assertThat(cluster.leader()).contains(leader);
              assertThat(cluster.status(leader).map(RaftStatus::term)).isEqualTo(term);
            });
  }

  @Test
  @DisplayName(
      "a peer handles no messages while it is busy, and handles the queued ones afterwards")
  void busy() {
    simulation()
        .run(cluster -> {
          var leader = cluster.awaitLeader();
          var other = cluster.others(leader).get(0);
          cluster.busy(other, Duration.ofMillis(100));
          cluster.replicate(new Mark("x"), 2);
          assertThat(cluster.status(other)).isEmpty();
          assertThat(cluster.applied(other)).isEmpty();
          cluster.runFor(Duration.ofMillis(160));
          assertThat(cluster.applied(other)).containsExactly(new Mark("x"));
        });
  }

  @Test
  @DisplayName("a slow command handler delays its reply, but not the peer")
  void slowHandler() {
    simulation()
        .run(cluster -> {
          var leader = cluster.awaitLeader();
          cluster.slowHandler(leader, Duration.ofMillis(80));
          var write = cluster.propose(leader, new Mark("x"));
          cluster.await("the slow command is applied", () -> !cluster.applied(leader).isEmpty());
          cluster.runFor(Duration.ofMillis(70));
          assertThat(cluster.status(leader)).isPresent();
          assertThat(write.outcome()).isNotEqualTo(Request.Outcome.DONE);
          cluster.runFor(Duration.ofMillis(15));
          assertThat(write.outcome()).isEqualTo(Request.Outcome.DONE);
        });
  }

  @Test
  @DisplayName("changed settings of a peer take effect at its next start")
  void settings() {
    simulation()
        .run(cluster -> {
          var leader = cluster.awaitLeader();
          cluster.settings(leader, "election-timeout { min = 2 s, max = 4 s }");
          cluster.restart(leader);
          cluster.others(leader).forEach(cluster::crash);
          cluster.runFor(Duration.ofMillis(1900));
          assertThat(cluster.status(leader).map(RaftStatus::role))
              .isEqualTo(Optional.of(RaftStatus.Role.FOLLOWER));
          cluster.runFor(Duration.ofMillis(2200));
          assertThat(cluster.status(leader).map(RaftStatus::role))
              .isEqualTo(Optional.of(RaftStatus.Role.PRE_CANDIDATE));
        });
  }

  @Test
  @DisplayName(
      "a lease expires by the followers' election timeout, even if the leader's timeout is longer")
  void leasesWithOtherTimeouts() {
    Simulation.of(Registers::new)
        .peers(3)
        .settings("reads.lease = on")
        .checkHistory(RegisterOrder::requireLinearizable)
        .overSeeds(
            SEEDS,
            cluster -> {
              cluster.replicate(new Registers.Put("k", "v0"), 3);
              var leader = cluster.awaitLeader();
              cluster.settings(leader, "election-timeout { min = 1 s, max = 2 s }");
              cluster.restart(leader);
              cluster.await("the peer has restarted", () -> cluster.status(leader).isPresent());
              cluster.await(
                  "the peer leads again",
                  () -> {
                    cluster
                        .leader()
                        .filter(id -> !id.equals(leader))
                        .ifPresent(id -> cluster.admin().transfer(id, Optional.of(leader)));
                    cluster.runFor(Duration.ofMillis(100));
                    return cluster.leader().equals(Optional.of(leader));
                  });
              // The other peers elect a new leader and accept writes. The history check fails if
              // the isolated leader still answers a read under its lease and misses such a write.
              cluster.isolate(leader);
              for (var i = 1; i <= 30; i++) {
                var number = i;
                cluster
                    .connected()
                    .forEach(id -> cluster.propose(id, new Registers.Put("k", id + " " + number)));
                cluster.runFor(Duration.ofMillis(30));
                cluster.read(leader, new Registers.Get("k"), ReadConsistency.lease());
              }
            });
  }
}
