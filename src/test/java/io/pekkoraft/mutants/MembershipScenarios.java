package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.ScenarioDsl.others;
import static io.pekkoraft.mutants.ScenarioDsl.propose;
import static io.pekkoraft.mutants.ScenarioDsl.require;
import static io.pekkoraft.mutants.ScenarioDsl.runForMillis;
import static io.pekkoraft.mutants.ScenarioDsl.simulation;

import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.testkit.Cluster;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import java.time.Duration;
import java.util.Set;

/**
 * Simulated scenarios in which peers are added, are removed, or lose their disks (§6, thesis §4).
 * The mutation tests run them through {@link Scenario}.
 */
final class MembershipScenarios {
  private static final PeerId NEW_PEER = PeerId.of("new");

  private MembershipScenarios() {}

  /** Two peers are added to a group of three, and two others are removed. Both changes complete. */
  static void replacedPeers(long seed) {
    simulation(3, seed)
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 3);
          cluster.join(NEW_PEER);
          cluster.join(PeerId.of("newer"));
          cluster.admin().addVoters(PeerId.setOf("new", "newer"));
          propose(cluster, cluster.awaitLeader(), 5);
          cluster.admin().removePeers(PeerId.setOf("p1", "p2"));
          cluster.replicate(new Mark("after"), 3);
        });
  }

  /**
   * A leader that is isolated with one follower tries to remove the other three peers. The change
   * must not take effect.
   */
  static void changeInMinority(long seed) {
    simulation(5, seed)
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 5);
          runForMillis(cluster, 200);
          var oldLeader = cluster.awaitLeader();
          var minorityFollower = others(cluster, oldLeader).get(0);
          var majority = others(cluster, oldLeader, minorityFollower);
          cluster.network().partition(Set.of(oldLeader, minorityFollower), majority);
          cluster
              .admin()
              .change(
                  oldLeader,
                  members(cluster, oldLeader)
                      .change()
                      .remove(majority.get(0))
                      .remove(majority.get(1))
                      .remove(majority.get(2)));
          propose(cluster, oldLeader, 3);
          runForMillis(cluster, 1_000);
          cluster.replicate(new Mark("meanwhile"), 3);
          cluster.heal();
          cluster.replicate(new Mark("after"), 5);
          cluster.admin().removePeers(Set.of(oldLeader));
          cluster.replicate(new Mark("without it"), 4);
        });
  }

  private static VersionedConfiguration members(Cluster cluster, PeerId peer) {
    return cluster.status(peer).orElseThrow().configuration();
  }

  /**
   * A new leader must not start a configuration change before it has committed an entry of its own
   * term (thesis §4.1).
   */
  static void changeAfterElection(long seed) {
    simulation(3, seed)
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 3);
          runForMillis(cluster, 200);
          cluster.slowDisks(Duration.ofMillis(30));
          var oldLeader = cluster.awaitLeader();
          var members = members(cluster, oldLeader);
          cluster.crash(oldLeader);
          var newLeader =
              ScenarioDsl.watchForLeader(cluster, others(cluster, oldLeader), Term.of(1));
          var learner = others(cluster, newLeader).get(0);
          // The change is requested every millisecond, so that some requests arrive while the
          // new leader's no-op is waiting for the slow disks.
          for (var i = 0; i < 60; i++) {
            cluster.admin().change(newLeader, members.change().addLearner(learner));
            runForMillis(cluster, 1);
          }
        });
  }

  /**
   * An entry is not committed if only the leader and two learners have stored it (thesis §4.2.1).
   */
  static void learners(long seed) {
    simulation(3, seed)
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 3);
          cluster.join(NEW_PEER);
          cluster.join(PeerId.of("newer"));
          cluster.admin().addLearners(PeerId.setOf("new", "newer"));
          var leader = cluster.awaitLeader();
          others(cluster, leader, NEW_PEER, PeerId.of("newer")).forEach(cluster::isolate);
          propose(cluster, leader, 2);
          runForMillis(cluster, 1_000);
        });
  }

  /** A leader removes itself. It must complete the change, reply, and then step down. */
  static void removedLeader(long seed) {
    simulation(3, seed)
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 3);
          runForMillis(cluster, 200);
          var leader = cluster.awaitLeader();
          var change =
              cluster.admin().change(leader, members(cluster, leader).change().remove(leader));
          runForMillis(cluster, 1_000);
          require(
              change.get().filter(reply -> reply.isSuccess()).isPresent(),
              "a leader that removes itself completes the change and replies");
          require(
              !cluster.status(leader).map(RaftStatus::isLeader).orElse(true),
              "a removed leader no longer leads");
          cluster.replicate(new Mark("after"), 2);
        });
  }

  /**
   * A voter that was isolated does not know the new peer that requests its vote. The voter must
   * grant the vote nevertheless (§6).
   */
  static void unknownCandidate(long seed) {
    simulation(3, seed)
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 3);
          runForMillis(cluster, 200);
          var leader = cluster.awaitLeader();
          var lagging = others(cluster, leader).get(0);
          var third = others(cluster, leader, lagging).get(0);
          cluster.join(NEW_PEER);
          cluster.isolate(lagging);
          cluster.admin().changeMembership(change -> change.add(NEW_PEER).remove(leader));
          cluster.crash(leader);
          cluster.crash(third);
          cluster.restart(NEW_PEER);
          cluster.heal(lagging);
          cluster.await("the two remaining peers elect a leader", () -> leads(cluster, NEW_PEER));
        });
  }

  private static boolean leads(Cluster cluster, PeerId peer) {
    return cluster.status(peer).map(RaftStatus::isLeader).orElse(false);
  }

  /** An entry that a quorum has stored survives when one peer of that quorum loses its disk. */
  static void lostDisk(long seed) {
    simulation(3, seed)
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 3);
          runForMillis(cluster, 200);
          var leader = cluster.awaitLeader();
          var lagging = others(cluster, leader).get(0);
          var upToDate = others(cluster, leader, lagging).get(0);
          cluster.isolate(lagging);
          cluster.replicate(new Mark("on two disks"), 2);
          cluster.isolate(leader);
          cluster.loseDisk(upToDate);
          cluster.start(upToDate);
          cluster.heal(lagging);
          runForMillis(cluster, 2_000);
          cluster.heal();
          cluster.replicate(new Mark("after"), 2);
        });
  }

  /** The peers must ignore messages of another group whose peers have the same names. */
  static void otherGroup(long seed) {
    simulation(3, seed)
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 3);
          for (var i = 0; i < 10; i++) {
            cluster.peers().forEach(cluster::receiveFromOtherGroup);
            runForMillis(cluster, 20);
          }
          cluster.replicate(new Mark("after"), 3);
        });
  }

  /** A removed peer must learn of its removal. */
  static void removalNotice(long seed) {
    simulation(4, seed)
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 4);
          var removed = others(cluster, cluster.awaitLeader()).get(0);
          cluster.admin().removePeers(Set.of(removed));
          runForMillis(cluster, 500);
          require(
              cluster.status(removed).map(MembershipScenarios::knowsOfRemoval).orElse(false),
              "a removed peer is notified");
        });
  }

  private static boolean knowsOfRemoval(RaftStatus status) {
    return !status.isMember() && status.commitIndex().isAtLeast(status.configuration().version());
  }

  /**
   * The leader is asked to promote a learner that had caught up. The learner and a voter have just
   * lost their disks. The leader must not rely on the learner's old match index.
   */
  static void learnerWithoutDisk(long seed) {
    simulation(3, seed)
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 3);
          cluster.join(NEW_PEER);
          cluster.admin().addLearners(Set.of(NEW_PEER));
          runForMillis(cluster, 500);
          var leader = cluster.awaitLeader();
          cluster.loseDisk(others(cluster, leader, NEW_PEER).get(0));
          cluster.loseDisk(NEW_PEER);
          cluster.admin().change(leader, members(cluster, leader).change().add(NEW_PEER));
          // The leader aborts the change after 10 s, because the learner can't catch up.
          runForMillis(cluster, 11_000);
          cluster.replicate(new Mark("after"), 2);
        });
  }

  /** Commands are committed although a new voter is unreachable (thesis §4.2.1). */
  static void unreachableVoter(long seed) {
    simulation(1, seed)
        .run(cluster -> {
          cluster.replicate(new Mark("before"), 1);
          runForMillis(cluster, 100);
          var leader = cluster.awaitLeader();
          cluster.admin().change(leader, members(cluster, leader).change().add(NEW_PEER));
          cluster.propose(leader, new Mark("meanwhile"));
          runForMillis(cluster, 500);
          require(
              cluster.appliedBy(new Mark("meanwhile")) == 1,
              "an unreachable new voter blocks no command");
        });
  }
}
