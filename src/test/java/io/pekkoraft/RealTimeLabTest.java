package io.pekkoraft;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Random;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Some tests of the Raft lab of MIT 6.824, run with real timers instead of the simulator. Each
 * display name begins with the part of the lab (2A to 2C) and the name of the original test.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RealTimeLabTest {
  private final ActorTestKit kit = ActorTestKit.create("lab", ConfigFactory.load("in-memory.conf"));
  private RealTimeCluster cluster;

  @AfterEach
  void close() {
    cluster.close();
  }

  @AfterAll
  void shutdown() {
    kit.shutdownTestKit();
  }

  @Test
  @DisplayName("2A many elections: four of seven peers elect a leader")
  void manyElections() {
    cluster = new RealTimeCluster(kit, 7);
    var random = new Random(7);
    cluster.awaitLeader();
    for (var round = 0; round < 4; round++) {
      var shuffled = new ArrayList<>(cluster.peers());
      Collections.shuffle(shuffled, random);
      shuffled.subList(0, 3).forEach(cluster::isolate);
      cluster.awaitLeader();
      shuffled.subList(0, 3).forEach(cluster::heal);
    }
    cluster.awaitLeader();
  }

  @Test
  @DisplayName("2B basic agreement: all five peers apply the commands in order")
  void basicAgreement() {
    cluster = new RealTimeCluster(kit, 5);
    for (var command : new String[] {"a", "b", "c"}) {
      assertThat(cluster.appliedBy(command)).isZero();
      cluster.replicate(command, 5);
    }
    for (var peer : cluster.peers()) {
      assertThat(cluster.applied(peer)).containsExactly("a", "b", "c");
    }
  }

  @Test
  @DisplayName("2B concurrent starts: all peers apply commands that were proposed concurrently")
  void concurrentProposals() {
    cluster = new RealTimeCluster(kit, 3);
    var leader = cluster.awaitLeader();
    for (var i = 0; i < 5; i++) {
      cluster.propose(leader, "c" + i);
    }
    cluster.awaitApplied("c4", 3);
    assertThat(cluster.applied(leader)).containsExactly("c0", "c1", "c2", "c3", "c4");
  }

  @Test
  @DisplayName(
      "2B rejoin of a partitioned leader: its entries are replaced, and its clients get an error")
  void rejoin() {
    cluster = new RealTimeCluster(kit, 3);
    cluster.replicate("a", 3);
    var firstLeader = cluster.awaitLeader();
    cluster.isolate(firstLeader);

    var lostReply = cluster.propose(firstLeader, "lost-1");
    cluster.propose(firstLeader, "lost-2");
    var secondLeader = cluster.awaitLeader();
    cluster.replicate("b", 2);

    cluster.isolate(secondLeader);
    cluster.heal(firstLeader);
    cluster.replicate("c", 2);
    cluster.heal(secondLeader);
    cluster.replicate("d", 3);
    cluster.awaitAgreement();

    assertThat(cluster.applied(firstLeader)).containsExactly("a", "b", "c", "d");
    assertThat(lostReply.receiveMessage().getError())
        .isInstanceOf(RaftException.OutcomeUnknown.class);
  }

  @Test
  @DisplayName("2C basic persistence: committed commands survive a restart of all peers")
  void basicPersistence() {
    cluster = new RealTimeCluster(kit, 3);
    cluster.replicate("a", 3);
    cluster.peers().forEach(cluster::restart);
    cluster.replicate("b", 3);
    cluster.restart(cluster.awaitLeader());
    cluster.replicate("c", 3);

    var leader = cluster.awaitLeader();
    cluster.crash(leader);
    cluster.replicate("d", 2);
    cluster.start(leader);
    cluster.replicate("e", 3);
    cluster.awaitAgreement();
    assertThat(cluster.applied(leader)).containsExactly("a", "b", "c", "d", "e");
  }
}
