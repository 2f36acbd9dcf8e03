package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.ScenarioDsl.others;
import static io.pekkoraft.mutants.ScenarioDsl.propose;
import static io.pekkoraft.mutants.ScenarioDsl.require;
import static io.pekkoraft.mutants.ScenarioDsl.runForMillis;
import static io.pekkoraft.mutants.ScenarioDsl.simulation;

import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import io.pekkoraft.testkit.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Optional;

/**
 * Simulated scenarios of leader priorities, stalled disks and leadership transfers. The mutation
 * tests run them through {@link Scenario}.
 */
final class LeadershipScenarios {
  private LeadershipScenarios() {}

  /**
   * The peers have different leader priorities, and each is isolated in turn. The other two peers
   * must have a leader within 2 s.
   */
  static void preferredLeaderIsolated(long seed) {
    simulation(3, seed)
        .settings("leadership.priorities { p1 = 2, p2 = 1 }")
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 3);
          for (var isolated : cluster.peers()) {
            cluster.isolate(isolated);
            runForMillis(cluster, 2000);
            require(
                cluster.leader().filter(leader -> !leader.equals(isolated)).isPresent(),
                "the others have a leader within 2 s");
            cluster.heal(isolated);
            runForMillis(cluster, 500);
          }
        });
  }

  /** A leader with a stalled disk steps down, and does not become a candidate. */
  static void stalledDisk(long seed) {
    simulation(3, seed)
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 3);
          var leader = cluster.awaitLeader();
          cluster.disk(leader).stall(Duration.ofSeconds(8));
          propose(cluster, leader, 3);
          runForMillis(cluster, 2500);
          require(
              !cluster.status(leader).orElseThrow().isLeader(),
              "a leader with a stalled disk steps down within 2.5 s");
          // While the other peers are paused, the former leader's election timer expires.
          for (var i = 0; i < 3; i++) {
            others(cluster, leader).forEach(other -> cluster.pause(other, Duration.ofMillis(700)));
            runForMillis(cluster, 600);
            require(
                cluster.status(leader).orElseThrow().role() == Role.FOLLOWER,
                "a peer with a stalled disk does not become a candidate");
            runForMillis(cluster, 900);
          }
          cluster.replicate(new Mark("after"), 2);
        });
  }

  /** Commands that were proposed before a leadership transfer are answered. */
  static void repliesBeforeTransfer(long seed) {
    simulation(3, seed)
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 3);
          var leader = cluster.awaitLeader();
          var successor = others(cluster, leader).get(0);
          // With the third peer isolated, a commit has to wait for the leader's stalled disk.
          // The successor therefore has the whole log before the commands are committed.
          cluster.isolate(others(cluster, leader).get(1));
          cluster.disk(leader).stall(Duration.ofMillis(50));
          var requests = new ArrayList<Request<?>>();
          for (var i = 0; i < 10; i++) {
            requests.add(cluster.propose(leader, new Mark("x" + i)));
          }
          cluster.admin().transfer(leader, Optional.of(successor));
          runForMillis(cluster, 600);
          require(
              requests.stream().allMatch(r -> r.outcome() == Request.Outcome.DONE),
              "a leader answers every command that it accepted before the transfer");
        });
  }
}
