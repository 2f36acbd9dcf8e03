package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.Seeds;
import io.pekkoraft.WithoutLogging;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.testkit.Registers.Put;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests the bootstrap of a Raft group in the simulator. A group must be bootstrapped only once,
 * even if its founding members lose their disks.
 */
@Tag("simulated")
@ExtendWith(WithoutLogging.class)
@FullTier
class FoundingTest {
  private static final int SEEDS = Seeds.count(20);
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");
  private static final PeerId P3 = PeerId.of("p3");

  private static Simulation simulation() {
    return Simulation.of(Registers::new).peers(3);
  }

  private static RaftStatus status(Cluster cluster, PeerId id) {
    return cluster.status(id).orElseThrow();
  }

  @Test
  @DisplayName(
      "if two of three disks are lost, no leader is elected, and the third peer keeps its data")
  void twoOfThreeDisksLost() {
    simulation()
        .run(cluster -> {
          for (var i = 0; i < 20; i++) {
            cluster.replicate(new Put("k" + i, "v"), 3);
          }
          cluster.crash(P1);
          cluster.loseDisk(P2);
          cluster.loseDisk(P3);
          cluster.start(P2);
          cluster.start(P3);
          cluster.runFor(Duration.ofSeconds(3));
          assertThat(status(cluster, P2).role()).isEqualTo(Role.JOINING);
          assertThat(status(cluster, P2).groupProblem().orElseThrow()).contains("waits for [p1]");
          cluster.start(P1);
          cluster.runFor(Duration.ofSeconds(3));
          assertThat(cluster.leader()).isEmpty();
          assertThat(status(cluster, P1).lastIndex().value()).isGreaterThanOrEqualTo(20);
          assertThat(status(cluster, P2).incarnationMismatch()).isTrue();
        });
  }

  @Test
  @DisplayName(
      "founders that were removed from their group and lose their disks do not form a second group")
  void allFoundersLoseDisks() {
    simulation()
        .overSeeds(
            SEEDS,
            cluster -> {
              var newPeers = Set.of(PeerId.of("n1"), PeerId.of("n2"), PeerId.of("n3"));
              newPeers.forEach(cluster::join);
              cluster.admin().addVoters(newPeers);
              cluster.admin().removePeers(Set.of(P1, P2, P3));
              cluster.replicate(new Put("k", "v"), 3);
              for (var id : List.of(P1, P2, P3)) {
                cluster.loseDisk(id);
                cluster.start(id);
                cluster.runFor(Duration.ofMillis(50 + cluster.random().nextInt(1_000)));
                cluster.restart(P1);
              }
              cluster.runFor(Duration.ofSeconds(3));
              for (var id : List.of(P1, P2, P3)) {
                assertThat(status(cluster, id).role()).isEqualTo(Role.JOINING);
              }
              cluster.admin().addVoters(Set.of(P1, P2, P3));
              cluster.replicate(new Put("after", "v"), 6);
            });
  }

  @Test
  @DisplayName("founders that lose their disks at once do not duplicate a group that has grown")
  void disksLostAfterGrowth() {
    for (var founders = 1; founders <= 2; founders++) {
      Simulation.of(Registers::new)
          .peers(founders)
          .overSeeds(SEEDS, GrowthScenarios::foundersLoseDisks);
    }
  }

  @Test
  @DisplayName(
      "after the loss of a quorum, the surviving peer can force a new group that keeps its data")
  void newGroupIsForced() {
    var frequentSnapshots = "snapshots { min-entries = 4, max-entries = 8, keep-size = 2 KiB }";
    for (var settings : List.of("", frequentSnapshots)) {
      simulation()
          .settings(settings)
          .run(cluster -> {
            for (var i = 0; i < 20; i++) {
              cluster.replicate(new Put("k" + i, "v"), 3);
            }
            cluster.runFor(Duration.ofSeconds(1));
            var formerGroupId = status(cluster, P1).groupId();
            cluster.crash(P1);
            cluster.loseDisk(P2);
            cluster.loseDisk(P3);
            cluster.forceNewGroup(P1);
            cluster.start(P1);
            cluster.await(
                "p1 leads alone", () -> cluster.status(P1).map(RaftStatus::isLeader).orElse(false));
            assertThat(status(cluster, P1).groupId()).isNotEqualTo(formerGroupId);
            assertThat(status(cluster, P1).groupProblem()).isEmpty();
            for (var id : List.of(P2, P3)) {
              cluster.start(id);
              cluster.admin().addVoters(Set.of(id));
            }
            cluster.replicate(new Put("after", "v"), 3);
            assertThat(cluster.applied(P3)).contains(new Put("k3", "v"));
          });
    }
  }

  @Test
  @DisplayName(
      "a group is formed only after all founders have started, and the status names a missing"
          + " founder")
  void formationWaitsForAllFounders() {
    simulation()
        .beforeGroupFormation()
        .run(cluster -> {
          cluster.crash(P2);
          cluster.loseDisk(P2);
          cluster.runFor(Duration.ofSeconds(5));
          for (var id : List.of(P1, P3)) {
            assertThat(status(cluster, id).groupId()).isEqualTo(GroupId.NONE);
            assertThat(status(cluster, id).groupProblem().orElseThrow()).contains("[p2]");
          }
          cluster.start(P2);
          cluster.replicate(new Put("k", "v"), 3);
        });
  }

  @Test
  @DisplayName(
      "a new group elects a leader before its 2 s election timeout, and within 1 s if it has only"
          + " one peer")
  void firstElection() {
    for (var peers : List.of(1, 3, 5)) {
      simulation()
          .peers(peers)
          .settings("election-timeout { min = 2 s, max = 4 s }")
          .run(cluster -> {
            cluster.awaitLeader();
            assertThat(cluster.time()).isLessThan(Duration.ofSeconds(peers == 1 ? 1 : 2));
          });
    }
  }

  @Test
  @DisplayName("power losses during group formation cause no incarnation mismatch")
  void powerLossDuringFormation() {
    simulation()
        .beforeGroupFormation()
        .overSeeds(
            5 * SEEDS,
            cluster -> {
              for (var i = 0; i < 3; i++) {
                cluster.runFor(Duration.ofNanos(cluster.random().nextLong(3_000_000)));
                var victim = PeerId.of("p" + (1 + cluster.random().nextInt(3)));
                cluster.losePower(victim);
                cluster.start(victim);
              }
              cluster.replicate(new Put("k", "v"), 3);
              for (var id : cluster.peers()) {
                assertThat(status(cluster, id).incarnationMismatch()).isFalse();
              }
            });
  }

  @Test
  @DisplayName("after random faults during group formation, all peers belong to one group")
  void chaosDuringFormation() {
    for (var seed = 1; seed <= SEEDS; seed++) {
      Simulation.of(Registers::new)
          .peers(2 + seed % 4)
          .seed(seed)
          .settings(Chaos.settings(seed))
          .beforeGroupFormation()
          .checkHistory(RegisterOrder::requireLinearizable)
          .run(cluster ->
              Chaos.run(
                  cluster, Duration.ofSeconds(3), new Registers.Workload().withSessionClients(1)));
    }
  }
}
