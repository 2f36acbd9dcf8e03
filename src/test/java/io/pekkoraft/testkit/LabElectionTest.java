package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.admin.RaftStatus;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Random;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Part 2A (leader election) of the Raft lab of the MIT course 6.824. Each test name begins with the
 * name of the test in the lab.
 */
@Tag("simulated")
class LabElectionTest extends LabScenarios {
  private static void requireNoLeader(Cluster cluster) {
    assertThat(cluster.connected().stream().map(cluster::status).flatMap(s -> s.stream()))
        .noneMatch(RaftStatus::isLeader);
  }

  @Test
  @DisplayName("2A initial election: without failures, the first leader keeps leading")
  void initialElection() {
    overSeeds(
        3,
        cluster -> {
          var leader = cluster.awaitLeader();
          cluster.runFor(ms(50));
          var term = cluster.status(leader).orElseThrow().term();
          cluster.runFor(ms(2000));
          assertThat(cluster.leader()).contains(leader);
          assertThat(cluster.status(leader).orElseThrow().term()).isEqualTo(term);
        });
  }

  @Test
  @DisplayName("2A election after network failure: only a quorum elects a leader")
  void reElection() {
    overSeeds(
        3,
        cluster -> {
          var firstLeader = cluster.awaitLeader();
          cluster.isolate(firstLeader);
          var secondLeader = cluster.awaitLeader();
          cluster.heal(firstLeader);
          assertThat(cluster.awaitLeader()).isEqualTo(secondLeader);
          var follower = cluster.others(secondLeader).get(0);
          cluster.isolate(secondLeader);
          cluster.isolate(follower);
          cluster.runFor(ms(2000));
          requireNoLeader(cluster);
          cluster.heal(follower);
          cluster.awaitLeader();
          cluster.heal(secondLeader);
          cluster.awaitLeader();
        });
  }

  @Test
  @DisplayName("2A many elections: four of seven peers elect a leader")
  void manyElections() {
    overSeeds(
        7,
        cluster -> {
          cluster.awaitLeader();
          var random = new Random(cluster.random().nextLong());
          for (var round = 0; round < 9; round++) {
            var ids = new ArrayList<>(cluster.peers());
            Collections.shuffle(ids, random);
            ids.subList(0, 3).forEach(cluster::isolate);
            cluster.awaitLeader();
            ids.subList(0, 3).forEach(cluster::heal);
          }
          cluster.awaitLeader();
        });
  }
}
