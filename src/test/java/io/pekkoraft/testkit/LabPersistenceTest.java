package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Part 2C of the Raft lab of the MIT course 6.824: peers crash, restart and continue from their
 * disks.
 */
@Tag("simulated")
class LabPersistenceTest extends LabScenarios {
  @Test
  @DisplayName("2C basic persistence: peers that restart replicate commands again")
  void basicPersistence() {
    overSeeds(
        3,
        cluster -> {
          cluster.replicate(new Mark("11"), 3);
          cluster.peers().forEach(cluster::restart);
          cluster.replicate(new Mark("12"), 3);
          cluster.restart(cluster.awaitLeader());
          cluster.replicate(new Mark("13"), 3);
          var leader = cluster.awaitLeader();
          cluster.crash(leader);
          cluster.replicate(new Mark("14"), 2);
          cluster.start(leader);
          cluster.await("the peer catches up", () -> cluster.appliedBy(new Mark("14")) == 3);
          var follower = cluster.others(cluster.awaitLeader()).get(0);
          cluster.crash(follower);
          cluster.replicate(new Mark("15"), 2);
          cluster.start(follower);
          cluster.replicate(new Mark("16"), 3);
        });
  }

  @Test
  @DisplayName(
      "2C more persistence: a group commits again as soon as three of its five peers have"
          + " restarted")
  void morePersistence() {
    overSeeds(
        5,
        cluster -> {
          var ids = List.copyOf(cluster.peers());
          for (var round = 0; round < 5; round++) {
            cluster.replicate(new Mark(round + "a"), 5);
            var leaderIndex = ids.indexOf(cluster.awaitLeader());
            var firstCrashed = ids.get((leaderIndex + 1) % 5);
            var secondCrashed = ids.get((leaderIndex + 2) % 5);
            cluster.crash(firstCrashed);
            cluster.crash(secondCrashed);
            cluster.replicate(new Mark(round + "b"), 3);
            cluster.running().forEach(cluster::crash);
            cluster.start(firstCrashed);
            cluster.start(secondCrashed);
            cluster.runFor(ms(1000));
            cluster.start(ids.get((leaderIndex + 3) % 5));
            cluster.replicate(new Mark(round + "c"), 3);
            ids.forEach(cluster::start);
          }
          cluster.replicate(new Mark("end"), 5);
        });
  }

  @Test
  @DisplayName(
      "2C partitioned leader and one follower crash, leader restarts: the leader commits with a"
          + " follower that missed entries")
  void leaderRestarts() {
    overSeeds(
        3,
        cluster -> {
          cluster.replicate(new Mark("101"), 3);
          var leader = cluster.awaitLeader();
          var isolated = cluster.others(leader).get(0);
          var third = cluster.others(leader, isolated).get(0);
          cluster.isolate(isolated);
          cluster.replicate(new Mark("102"), 2);
          cluster.crash(leader);
          cluster.crash(third);
          cluster.heal(isolated);
          cluster.start(leader);
          cluster.replicate(new Mark("103"), 2);
          cluster.start(third);
          cluster.replicate(new Mark("104"), 3);
        });
  }

  @Test
  @DisplayName("2C Figure 8: no committed entry is lost while leaders crash")
  void figure8() {
    overSeeds(5, cluster -> disruptLeaders(cluster, false));
  }

  @Test
  @DisplayName("2C Figure 8 (unreliable): no committed entry is lost while leaders are isolated")
  void figure8Unreliable() {
    overSeeds(
        5,
        cluster -> {
          cluster.network().conditions(Network.Conditions.UNRELIABLE);
          disruptLeaders(cluster, true);
        });
  }

  /**
   * Crashes or isolates leaders again and again, often before they have committed their entries
   * (Figure 8 of the paper).
   *
   * @param unreliable whether leaders are isolated instead of crashed, and the network reorders
   *     replies from round 200 on
   */
  private static void disruptLeaders(Cluster cluster, boolean unreliable) {
    var random = cluster.random();
    cluster.awaitLeader();
    var unavailable = new ArrayList<PeerId>();
    for (var round = 0; round < 1000; round++) {
      if (unreliable && round == 200) {
        cluster.network().conditions(Network.Conditions.LONG_REORDERING);
      }
      for (var id : cluster.running()) {
        cluster.propose(id, new Mark(round + "@" + id));
      }
      var leader =
          cluster.connected().stream()
              .filter(id -> cluster.status(id).map(RaftStatus::isLeader).orElse(false))
              .findFirst();
      cluster.runFor(ms(random.nextInt(10) == 0 ? random.nextInt(500) : random.nextInt(13)));
      if (leader.isPresent() && (!unreliable || random.nextBoolean())) {
        unavailable.add(leader.get());
        if (unreliable) {
          cluster.isolate(leader.get());
        } else {
          cluster.crash(leader.get());
        }
      }
      if (unavailable.size() > 2) {
        var returning = unavailable.remove(random.nextInt(unavailable.size()));
        if (unreliable) {
          cluster.heal(returning);
        } else {
          cluster.start(returning);
        }
      }
    }
    cluster.heal();
    cluster.peers().forEach(cluster::start);
    cluster.replicate(new Mark("end"), 5);
  }

  @Test
  @DisplayName("2C unreliable agreement: commands are committed although messages are lost")
  void unreliableAgreement() {
    overSeeds(
        5,
        cluster -> {
          cluster.network().conditions(Network.Conditions.UNRELIABLE);
          for (var round = 1; round < 50; round++) {
            for (var i = 0; i < 4; i++) {
              cluster
                  .leader()
                  .ifPresent(id -> cluster.propose(id, new Mark("x" + cluster.requests().size())));
            }
            cluster.replicate(new Mark("y" + round), 1);
          }
          cluster.network().conditions(Network.Conditions.RELIABLE);
          cluster.replicate(new Mark("end"), 5);
        });
  }

  @Test
  @DisplayName("2C churn: no committed entry is lost while peers crash and are isolated")
  void churn() {
    overSeeds(5, cluster -> churn(cluster, false));
  }

  @Test
  @DisplayName("2C unreliable churn: no committed entry is lost if messages are lost, too")
  void unreliableChurn() {
    overSeeds(5, cluster -> churn(cluster, true));
  }

  /** Isolates, crashes and restarts random peers while three clients propose to all peers. */
  private static void churn(Cluster cluster, boolean unreliable) {
    if (unreliable) {
      cluster.network().conditions(Network.Conditions.UNRELIABLE);
    }
    var random = cluster.random();
    var ids = List.copyOf(cluster.peers());
    for (var round = 0; round < 20; round++) {
      if (random.nextInt(1000) < 200) {
        cluster.isolate(ids.get(random.nextInt(5)));
      }
      if (random.nextInt(1000) < 500) {
        var id = ids.get(random.nextInt(5));
        cluster.start(id);
        cluster.heal(id);
      }
      if (random.nextInt(1000) < 200) {
        cluster.crash(ids.get(random.nextInt(5)));
      }
      for (var step = 0; step < 7; step++) {
        for (var client = 0; client < 3; client++) {
          var command = "c" + client + "-" + round + "-" + step;
          ids.forEach(id -> cluster.propose(id, new Mark(command + id)));
        }
        cluster.runFor(ms(100));
      }
    }
    cluster.network().conditions(Network.Conditions.RELIABLE);
    cluster.heal();
    ids.forEach(cluster::start);
    cluster.replicate(new Mark("end"), 5);
  }
}
