package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.StoryDsl.others;
import static io.pekkoraft.mutants.StoryDsl.propose;
import static io.pekkoraft.mutants.StoryDsl.require;
import static io.pekkoraft.mutants.StoryDsl.requireSameLeader;
import static io.pekkoraft.mutants.StoryDsl.runForMillis;
import static io.pekkoraft.mutants.StoryDsl.simulation;

import io.pekkoraft.PeerId;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.testkit.Cluster;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import io.pekkoraft.testkit.Registers;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * Stories (simulated test scenarios) of quiescent groups. The heartbeat interval of a quiescent
 * leader is long, so that no story succeeds only because of a heartbeat.
 */
final class QuiescenceStories {
  static final String QUIESCENCE = "quiescence { after = 200 ms, heartbeat-interval = 30 s }\n";
  private static final PeerId NEW_PEER = PeerId.of("p4");

  private QuiescenceStories() {}

  private static PeerId awaitQuiescentLeader(Cluster cluster) {
    var leader = cluster.awaitLeader();
    awaitQuiescent(cluster);
    return leader;
  }

  private static void awaitQuiescent(Cluster cluster) {
    cluster.await(
        "the group becomes quiescent",
        () -> cluster.runningMembers().size() > 1 && areQuiescent(cluster));
  }

  private static boolean areQuiescent(Cluster cluster) {
    return cluster.runningMembers().stream()
        .allMatch(id -> cluster.status(id).map(RaftStatus::quiescent).orElse(false));
  }

  private static void awaitOtherLeader(Cluster cluster, PeerId formerLeader) {
    cluster.await(
        "another leader within 2 s",
        Duration.ofSeconds(2),
        () -> cluster.lastLeader().filter(it -> !it.equals(formerLeader)).isPresent());
  }

  /** A quiescent group sends no messages for 15 s, and then applies a command without delay. */
  static void idle(long seed) {
    simulation(3, seed)
        .settings(QUIESCENCE)
        .run(
            cluster -> {
              cluster.replicate(new Mark("before"), 3);
              var leader = awaitQuiescentLeader(cluster);
              requireSameLeader(
                  cluster,
                  leader,
                  () -> {
                    var before = cluster.network().messages();
                    runForMillis(cluster, 15_000);
                    var sent = cluster.network().messages() - before;
                    require(sent == 0, "a quiescent group sent %d messages within 15 s", sent);
                    // After so long a pause, the followers ask for a read index, which also wakes
                    // the
                    // leader. Only the second command shows that a command does so by itself.
                    for (var command = 1; command <= 2; command++) {
                      propose(cluster, leader, 1);
                      runForMillis(cluster, 5);
                      require(
                          cluster.applied(leader).size() == 1 + command,
                          "a quiescent leader must apply a new command within 6 ms");
                      runForMillis(cluster, 2_000);
                    }
                  });
              awaitQuiescent(cluster);
            });
  }

  /** The leader's process crashes while the group is quiescent. Another peer leads within 2 s. */
  static void crashedLeader(long seed) {
    simulation(3, seed)
        .settings(QUIESCENCE)
        .run(
            cluster -> {
              var leader = awaitQuiescentLeader(cluster);
              cluster.crash(leader);
              awaitOtherLeader(cluster, leader);
              cluster.start(leader);
              awaitQuiescent(cluster);
            });
  }

  /**
   * The leader restarts before a failure detector notices the outage. A leader is elected in a
   * newer term within 2 s.
   */
  static void restartedLeader(long seed) {
    simulation(3, seed)
        .settings(QUIESCENCE)
        .run(
            cluster -> {
              var leader = awaitQuiescentLeader(cluster);
              var term = StoryDsl.term(cluster, leader);
              cluster.restart(leader);
              cluster.await(
                  "a leader in a newer term within 2 s",
                  Duration.ofSeconds(2),
                  () ->
                      cluster
                          .leader()
                          .filter(id -> StoryDsl.term(cluster, id).isNewerThan(term))
                          .isPresent());
              awaitQuiescent(cluster);
            });
  }

  /** The restart of a follower must not cause an election. */
  static void restartedFollower(long seed) {
    simulation(3, seed)
        .settings(QUIESCENCE)
        .run(
            cluster -> {
              var leader = awaitQuiescentLeader(cluster);
              var follower = others(cluster, leader).get(0);
              requireSameLeader(
                  cluster,
                  leader,
                  () -> {
                    cluster.restart(follower);
                    runForMillis(cluster, 2_000);
                  });
              awaitQuiescent(cluster);
            });
  }

  /** A command that is sent to a quiescent follower must not cause an election. */
  static void commandToFollower(long seed) {
    simulation(3, seed)
        .settings(QUIESCENCE)
        .run(
            cluster -> {
              var leader = awaitQuiescentLeader(cluster);
              requireSameLeader(
                  cluster,
                  leader,
                  () -> {
                    propose(cluster, others(cluster, leader).get(0), 1);
                    runForMillis(cluster, 2_000);
                  });
              awaitQuiescent(cluster);
            });
  }

  /** The leader must stay the same although one follower no longer receives its messages. */
  static void oneWayLink(long seed) {
    simulation(3, seed)
        .settings(QUIESCENCE)
        .run(
            cluster -> {
              var leader = cluster.awaitLeader();
              var follower = others(cluster, leader).get(0);
              cluster.network().slow(follower, leader, Duration.ofMillis(250));
              awaitQuiescent(cluster);
              requireSameLeader(
                  cluster,
                  leader,
                  () -> {
                    cluster.network().cut(leader, follower);
                    runForMillis(cluster, 2_000);
                    cluster.heal();
                    runForMillis(cluster, 1_000);
                  });
            });
  }

  /** The leader must stay the same although its link to one follower is cut. */
  static void cutLink(long seed) {
    simulation(3, seed)
        .settings(QUIESCENCE)
        .run(
            cluster -> {
              var leader = awaitQuiescentLeader(cluster);
              var follower = others(cluster, leader).get(0);
              requireSameLeader(
                  cluster,
                  leader,
                  () -> {
                    cluster.network().partition(Set.of(leader), Set.of(follower));
                    runForMillis(cluster, 3_000);
                    cluster.heal();
                    runForMillis(cluster, 1_000);
                  });
              awaitQuiescent(cluster);
            });
  }

  /**
   * A quiescent leader is isolated, paused or both, and another peer is elected. The former leader
   * must not answer reads from its outdated state.
   */
  static void replacedLeader(long seed) {
    var put = new Registers.Put("k", "new");
    PaperStories.registers(seed)
        .settings(QUIESCENCE)
        .settings("reads.lease = on")
        .run(
            cluster -> {
              cluster.replicate(new Registers.Put("k", "old"), 3);
              var leader = awaitQuiescentLeader(cluster);
              if (seed % 3 < 2) {
                cluster.isolate(leader);
              }
              if (seed % 3 > 0) {
                cluster.pause(leader, Duration.ofSeconds(4));
              }
              awaitOtherLeader(cluster, leader);
              var newLeader = cluster.lastLeader().orElseThrow();
              cluster.propose(newLeader, put);
              cluster.await("two peers apply the write", () -> cluster.appliedBy(put) > 1);
              cluster.read(leader, new Registers.Get("k"), ReadConsistency.lease());
              cluster.read(leader, new Registers.Get("k"));
              cluster.read(
                  leader, new Registers.Get("k"), ReadConsistency.stale(Duration.ofMillis(100)));
              runForMillis(cluster, 4_000);
              cluster.heal();
              awaitQuiescent(cluster);
            });
  }

  /** A learner must find its leader, although it never becomes a candidate. */
  static void learner(long seed) {
    simulation(3, seed)
        .settings(QUIESCENCE)
        .run(
            cluster -> {
              cluster.awaitLeader();
              cluster.join(NEW_PEER);
              cluster.admin().addLearners(Set.of(NEW_PEER));
              var leader = awaitQuiescentLeader(cluster);
              requireSameLeader(
                  cluster,
                  leader,
                  () -> {
                    cluster.network().cut(NEW_PEER, leader);
                    propose(cluster, NEW_PEER, 1);
                    runForMillis(cluster, 100);
                    cluster.heal();
                    runForMillis(cluster, 500);
                    cluster.await(
                        "a learner that received a command finds its leader within 2 s",
                        Duration.ofSeconds(2),
                        () -> cluster.status(NEW_PEER).flatMap(RaftStatus::leader).isPresent());
                  });
              awaitQuiescent(cluster);
            });
  }

  /**
   * The pre-votes of a peer that does not know of its removal must not wake the quiescent group.
   */
  static void removedPeer(long seed) {
    simulation(4, seed)
        .settings(QUIESCENCE)
        .settings("membership.removal-notice-heartbeats = 2")
        .run(
            cluster -> {
              var leader = cluster.awaitLeader();
              var removed = others(cluster, leader).get(0);
              cluster.isolate(removed);
              cluster.admin().removePeers(Set.of(removed));
              runForMillis(cluster, 500);
              cluster.heal(removed);
              awaitQuiescent(cluster);
              requireSameLeader(
                  cluster,
                  leader,
                  () -> {
                    for (var i = 0; i < 100; i++) {
                      runForMillis(cluster, 30);
                      require(areQuiescent(cluster), "a removed peer must not wake the group");
                    }
                  });
            });
  }

  /** A quiescent group must accept a configuration change. */
  static void membershipChange(long seed) {
    simulation(4, seed)
        .settings(QUIESCENCE)
        .run(
            cluster -> {
              var leader = awaitQuiescentLeader(cluster);
              runForMillis(cluster, 2_000);
              var status = cluster.status(leader).orElseThrow();
              var change =
                  cluster
                      .admin()
                      .change(
                          leader,
                          status.configuration().change().remove(others(cluster, leader).get(0)));
              runForMillis(cluster, 1_000);
              require(
                  change.get().filter(reply -> reply.isSuccess()).isPresent(),
                  "a quiescent leader must accept a configuration change, although its followers"
                      + " have been silent");
            });
  }

  /**
   * A quiescent leader must contact a follower that has lost its disk, so that the follower learns
   * of its incarnation mismatch.
   */
  static void lostDisk(long seed) {
    simulation(3, seed)
        .settings(QUIESCENCE)
        .run(
            cluster -> {
              cluster.awaitLeader();
              var follower = NEW_PEER;
              cluster.join(follower);
              cluster.admin().addVoters(Set.of(follower));
              var leader = awaitQuiescentLeader(cluster);
              requireSameLeader(
                  cluster,
                  leader,
                  () -> {
                    cluster.loseDisk(follower);
                    runForMillis(cluster, 1_000);
                    cluster.start(follower);
                    cluster.await(
                        "a peer that has lost its disk reports an incarnation mismatch within 2 s",
                        Duration.ofSeconds(2),
                        () ->
                            cluster
                                .status(follower)
                                .map(RaftStatus::incarnationMismatch)
                                .orElse(false));
                  });
            });
  }

  /** The group must not become quiescent before the preferred leader leads. */
  static void returnedLeadership(long seed) {
    var preferred = PeerId.of("p2");
    simulation(3, seed)
        .settings(QUIESCENCE)
        .settings("leadership { priorities { p2 = 1 }, return-leadership-after = 1s }")
        .run(
            cluster -> {
              cluster.crash(preferred);
              cluster.awaitLeader();
              cluster.start(preferred);
              cluster.await(
                  "the preferred leader leads within 5 s",
                  Duration.ofSeconds(5),
                  () -> cluster.leader().equals(Optional.of(preferred)));
              awaitQuiescent(cluster);
            });
  }

  /**
   * A leader that has just left quiescence must not step down because its followers reply slowly.
   */
  static void slowReplies(long seed) {
    simulation(3, seed)
        .settings(QUIESCENCE)
        .run(
            cluster -> {
              var leader = awaitQuiescentLeader(cluster);
              requireSameLeader(
                  cluster,
                  leader,
                  () -> {
                    runForMillis(cluster, 2_000);
                    others(cluster, leader)
                        .forEach(
                            other -> cluster.network().slow(leader, other, Duration.ofMillis(130)));
                    propose(cluster, leader, 1);
                    runForMillis(cluster, 1_000);
                    cluster.heal();
                  });
            });
  }

  /** The group must not become quiescent before all peers have every entry. */
  static void lostMessage(long seed) {
    simulation(3, seed)
        .settings("quiescence { after = 1 ms, heartbeat-interval = 30 s }")
        .run(
            cluster -> {
              cluster.replicate(new Mark("before"), 3);
              var leader = awaitQuiescentLeader(cluster);
              var follower = others(cluster, leader).get(0);
              for (var i = 1; i <= 10; i++) {
                cluster.isolate(follower);
                propose(cluster, leader, 1);
                runForMillis(
                    cluster, 10 * i); // The follower misses the entry, and up to two heartbeats.
                cluster.heal(follower);
                runForMillis(cluster, 1_500);
                var commands = i + 1;
                require(
                    cluster.peers().stream().allMatch(id -> cluster.applied(id).size() == commands),
                    "a group must not become quiescent while a peer lacks an entry");
              }
            });
  }
}
