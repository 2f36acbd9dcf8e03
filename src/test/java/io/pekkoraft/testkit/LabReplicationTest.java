package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Part 2B (log replication) of the Raft lab of the MIT course 6.824. Each test name begins with the
 * name of the test in the lab.
 */
@Tag("simulated")
class LabReplicationTest extends LabScenarios {
  private static void proposeMany(Cluster cluster, PeerId id, String prefix, int count) {
    for (var i = 0; i < count; i++) {
      cluster.propose(id, new Mark(prefix + i));
    }
  }

  @Test
  @DisplayName("2B basic agreement: all peers apply the same commands in order")
  void basicAgreement() {
    overSeeds(
        5,
        cluster -> {
          for (var command : List.of("1", "2", "3")) {
            assertThat(cluster.appliedBy(new Mark(command))).isZero();
            cluster.replicate(new Mark(command), 5);
          }
          cluster
              .peers()
              .forEach(id ->
                  assertThat(cluster.applied(id))
                      .containsExactly(new Mark("1"), new Mark("2"), new Mark("3")));
        });
  }

  @Test
  @DisplayName(
      "2B RPC byte count: ten commands of 5000 bytes cause at most 200,000 bytes of traffic")
  void rpcByteCount() {
    overSeeds(
        3,
        cluster -> {
          cluster.awaitLeader();
          var before = cluster.network().bytes();
          for (var i = 0; i < 10; i++) {
            cluster.replicate(new Mark(i + "x".repeat(5000)), 3);
          }
          assertThat(cluster.network().bytes() - before)
              .as("bytes sent for 10 commands of 5000 bytes")
              .isLessThanOrEqualTo(200_000);
        });
  }

  @Test
  @DisplayName("2B agreement despite follower disconnection: the follower catches up")
  void isolatedFollowerCatchesUp() {
    overSeeds(
        3,
        cluster -> {
          cluster.replicate(new Mark("1"), 3);
          var leader = cluster.awaitLeader();
          var isolated = cluster.others(leader).get(0);
          cluster.isolate(isolated);
          for (var i = 2; i <= 5; i++) {
            cluster.replicate(new Mark("" + i), 2);
          }
          cluster.heal(isolated);
          cluster.replicate(new Mark("6"), 3);
          cluster.replicate(new Mark("7"), 3);
        });
  }

  @Test
  @DisplayName(
      "2B follower failure: commands are committed with one follower isolated, but not with two")
  void followerFailure() {
    overSeeds(
        3,
        cluster -> {
          cluster.replicate(new Mark("1"), 3);
          var leader = cluster.awaitLeader();
          var first = cluster.others(leader).get(0);
          cluster.isolate(first);
          cluster.replicate(new Mark("2"), 2);
          cluster.replicate(new Mark("3"), 2);
          cluster.isolate(cluster.others(cluster.awaitLeader(), first).get(0));
          cluster.propose(cluster.connected().get(0), new Mark("uncommitted"));
          cluster.runFor(ms(2000));
          assertThat(cluster.appliedBy(new Mark("uncommitted"))).isZero();
        });
  }

  @Test
  @DisplayName(
      "2B leader failure: commands are committed with one leader isolated, but not with two")
  void leaderFailure() {
    overSeeds(
        3,
        cluster -> {
          cluster.replicate(new Mark("1"), 3);
          cluster.isolate(cluster.awaitLeader());
          cluster.replicate(new Mark("2"), 2);
          cluster.replicate(new Mark("3"), 2);
          cluster.isolate(cluster.awaitLeader());
          cluster.peers().forEach(id -> cluster.propose(id, new Mark("uncommitted " + id)));
          cluster.runFor(ms(2000));
          cluster
              .peers()
              .forEach(id -> assertThat(cluster.appliedBy(new Mark("uncommitted " + id))).isZero());
        });
  }

  @Test
  @DisplayName("2B no agreement if too many followers disconnect")
  void noCommitWithoutQuorum() {
    overSeeds(
        5,
        cluster -> {
          cluster.replicate(new Mark("10"), 5);
          var leader = cluster.awaitLeader();
          var isolated = cluster.others(leader).subList(0, 3);
          isolated.forEach(cluster::isolate);
          cluster.propose(leader, new Mark("20"));
          cluster.runFor(ms(2000));
          assertThat(cluster.appliedBy(new Mark("20"))).isZero();
          isolated.forEach(cluster::heal);
          cluster.replicate(new Mark("30"), 5);
          cluster.replicate(new Mark("1000"), 5);
        });
  }

  @Test
  @DisplayName("2B concurrent Start()s: commands are applied in the order of their arrival")
  void concurrentStarts() {
    overSeeds(
        3,
        cluster -> {
          proposeMany(cluster, cluster.awaitLeader(), "c", 5);
          cluster.await("all five are applied", () -> cluster.appliedBy(new Mark("c4")) == 3);
          cluster
              .peers()
              .forEach(id ->
                  assertThat(cluster.applied(id))
                      .containsExactly(
                          new Mark("c0"),
                          new Mark("c1"),
                          new Mark("c2"),
                          new Mark("c3"),
                          new Mark("c4")));
        });
  }

  @Test
  @DisplayName("2B rejoin of partitioned leader: its uncommitted entries are discarded")
  void rejoin() {
    overSeeds(
        3,
        cluster -> {
          cluster.replicate(new Mark("101"), 3);
          var first = cluster.awaitLeader();
          cluster.isolate(first);
          List.of("102", "103", "104").forEach(c -> cluster.propose(first, new Mark(c)));
          cluster.replicate(new Mark("103b"), 2);
          var second = cluster.awaitLeader();
          cluster.isolate(second);
          cluster.heal(first);
          cluster.replicate(new Mark("104b"), 2);
          cluster.heal(second);
          cluster.replicate(new Mark("105"), 3);
          assertThat(cluster.appliedBy(new Mark("102"))).isZero();
        });
  }

  @Test
  @DisplayName("2B leader backs up quickly over incorrect follower logs")
  void leaderRepairsConflictingLogs() {
    overSeeds(
        5,
        cluster -> {
          cluster.replicate(new Mark("first"), 5);
          var leader = cluster.awaitLeader();
          var partner = cluster.others(leader).get(0);
          var rest = cluster.others(leader, partner);
          rest.forEach(cluster::isolate);
          proposeMany(cluster, leader, "a", 50);
          cluster.runFor(ms(250));
          cluster.isolate(leader);
          cluster.isolate(partner);
          rest.forEach(cluster::heal);
          for (var i = 0; i < 50; i++) {
            cluster.replicate(new Mark("b" + i), 3);
          }
          var second = cluster.awaitLeader();
          var third = cluster.others(leader, partner, second).get(0);
          cluster.isolate(third);
          proposeMany(cluster, second, "c", 50);
          cluster.runFor(ms(250));
          rest.forEach(cluster::isolate);
          List.of(leader, partner, third).forEach(cluster::heal);
          for (var i = 0; i < 50; i++) {
            cluster.replicate(new Mark("d" + i), 3);
          }
          cluster.heal();
          cluster.replicate(new Mark("end"), 5);
        });
  }

  @Test
  @DisplayName(
      "2B RPC counts aren't too high: an election, 12 commands and an idle second each stay within"
          + " a message limit")
  void rpcCount() {
    overSeeds(
        3,
        cluster -> {
          var atStart = cluster.network().messages();
          cluster.awaitLeader();
          assertThat(cluster.network().messages() - atStart)
              .as("messages for an election")
              .isLessThanOrEqualTo(30);
          var before = cluster.network().messages();
          proposeMany(cluster, cluster.awaitLeader(), "c", 12);
          cluster.await("all twelve are applied", () -> cluster.appliedBy(new Mark("c11")) == 3);
          assertThat(cluster.network().messages() - before)
              .as("messages for 12 commands")
              .isLessThanOrEqualTo(42);
          var beforeIdleSecond = cluster.network().messages();
          cluster.runFor(ms(1000));
          var messagesPerRpc = 2; // A request and its reply.
          assertThat((cluster.network().messages() - beforeIdleSecond) / messagesPerRpc)
              .as("RPCs in a second without commands")
              .isLessThanOrEqualTo(60);
        });
  }
}
