package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Seeds;
import io.pekkoraft.WithoutLogging;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.ExtendWith;

/** Part 2D of the Raft lab of the MIT course 6.824: snapshots. */
@Tag("simulated")
@ExtendWith(WithoutLogging.class)
@FullTier
class LabSnapshotTest {
  private static final int SEEDS = Seeds.count(5);
  private static final int ENTRIES_PER_SNAPSHOT = 10;
  private static final String SNAPSHOT_SETTINGS =
      """
      snapshots {
        min-entries = %d
        max-entries = %d
        keep-size = 0
        resend-after-heartbeats = 4
      }
      """
          .formatted(ENTRIES_PER_SNAPSHOT, ENTRIES_PER_SNAPSHOT);

  /** The course's limit for the size of the log. */
  private static final long MAX_LOG_BYTES = 2000;

  private String testName;
  private long largestLogBytes;

  @BeforeEach
  void recordTestName(TestInfo info) {
    testName = info.getDisplayName();
  }

  private void overSeeds(Consumer<Cluster> scenario) {
    var runs =
        Simulation.of(CountingStateMachine::new)
            .peers(3)
            .settings(SNAPSHOT_SETTINGS)
            .overSeeds(SEEDS, scenario);
    var sent =
        runs.stream()
            .mapToLong(run -> run.coverage().of(Coverage.Kind.SNAPSHOT).getOrDefault("sent", 0L))
            .sum();
    var measurements = ", log %d bytes at most, %d snapshots sent".formatted(largestLogBytes, sent);
    LabScenarios.report(testName, 3, runs, measurements);
  }

  private static Mark randomCommand(Cluster cluster) {
    return new Mark("c" + cluster.random().nextInt(1_000_000_000));
  }

  private enum Fault {
    NONE,
    ISOLATE,
    CRASH
  }

  private void runRounds(Fault fault, boolean unreliable) {
    overSeeds(cluster -> {
      if (unreliable) {
        cluster.network().conditions(Network.Conditions.UNRELIABLE);
      }
      cluster.replicate(randomCommand(cluster), 3);
      for (var round = 0; round < 30; round++) {
        runRound(cluster, fault, round);
      }
      assertThat(cluster.disk(cluster.peers().first()).snapshots().committed()).isNotEmpty();
    });
  }

  /**
   * Injects the fault, proposes about as many commands as one snapshot needs, and repairs the
   * fault. The fault affects the leader in every third round, and a follower otherwise.
   */
  private void runRound(Cluster cluster, Fault fault, int round) {
    var leader = cluster.awaitLeader();
    var victim = round % 3 == 1 ? leader : cluster.others(leader).get(0);
    inject(cluster, fault, victim);
    if (fault != Fault.NONE) {
      cluster.replicate(randomCommand(cluster), 2);
    }
    var commands = ENTRIES_PER_SNAPSHOT / 2 + cluster.random().nextInt(ENTRIES_PER_SNAPSHOT);
    for (var i = 0; i < commands; i++) {
      cluster.connected().stream()
          .filter(id -> cluster.status(id).map(RaftStatus::isLeader).orElse(false))
          .forEach(id -> cluster.propose(id, randomCommand(cluster)));
    }
    cluster.replicate(randomCommand(cluster), 2);
    cluster.running().forEach(id -> requireShortLog(cluster, id));
    repair(cluster, fault, victim);
    cluster.replicate(randomCommand(cluster), 3);
    cluster.awaitLeader();
  }

  private static void inject(Cluster cluster, Fault fault, PeerId victim) {
    switch (fault) {
      case ISOLATE -> cluster.isolate(victim);
      case CRASH -> cluster.crash(victim);
      case NONE -> {}
    }
  }

  private static void repair(Cluster cluster, Fault fault, PeerId victim) {
    switch (fault) {
      case ISOLATE -> cluster.heal(victim);
      case CRASH -> cluster.start(victim);
      case NONE -> {}
    }
  }

  private void requireShortLog(Cluster cluster, PeerId id) {
    var bytes = cluster.disk(id).journalBytes();
    largestLogBytes = Math.max(largestLogBytes, bytes);
    assertThat(bytes).as("bytes in the log of %s", id).isLessThan(MAX_LOG_BYTES);
  }

  @Test
  @DisplayName("2D snapshots basic: the log stays short")
  void logStaysShort() {
    runRounds(Fault.NONE, false);
  }

  @Test
  @DisplayName("2D install snapshots (disconnect): an isolated peer catches up")
  void isolatedPeerCatchesUp() {
    runRounds(Fault.ISOLATE, false);
  }

  @Test
  @DisplayName(
      "2D install snapshots (disconnect, unreliable): an isolated peer catches up although messages"
          + " are lost")
  void isolatedPeerCatchesUpDespiteLoss() {
    runRounds(Fault.ISOLATE, true);
  }

  @Test
  @DisplayName("2D install snapshots (crash): a restarted peer catches up")
  void restartedPeerCatchesUp() {
    runRounds(Fault.CRASH, false);
  }

  @Test
  @DisplayName(
      "2D install snapshots (crash, unreliable): a restarted peer catches up although messages are"
          + " lost")
  void restartedPeerCatchesUpDespiteLoss() {
    runRounds(Fault.CRASH, true);
  }

  private static LogIndex highestAppliedIndex(Cluster cluster) {
    return cluster.running().stream()
        .flatMap(id -> cluster.status(id).stream())
        .map(RaftStatus::lastApplied)
        .max(LogIndex::compareTo)
        .orElseThrow();
  }

  private static void restartAll(Cluster cluster) {
    cluster.peers().forEach(cluster::crash);
    cluster.peers().forEach(cluster::start);
  }

  @Test
  @DisplayName(
      "2D crash and restart all servers (unreliable): the group continues from its snapshots")
  void allPeersRestart() {
    overSeeds(cluster -> {
      cluster.network().conditions(Network.Conditions.UNRELIABLE);
      cluster.replicate(randomCommand(cluster), 3);
      for (var round = 0; round < 5; round++) {
        var commands = ENTRIES_PER_SNAPSHOT / 2 + cluster.random().nextInt(ENTRIES_PER_SNAPSHOT);
        for (var i = 0; i < commands; i++) {
          cluster.leader().ifPresent(id -> cluster.propose(id, randomCommand(cluster)));
        }
        cluster.replicate(randomCommand(cluster), 3);
        var before = highestAppliedIndex(cluster);
        restartAll(cluster);
        cluster.replicate(randomCommand(cluster), 3);
        assertThat(highestAppliedIndex(cluster).isAfter(before))
            .as("the peers apply new commands")
            .isTrue();
      }
    });
  }

  @Test
  @DisplayName("2D snapshot initialization after crash: no command is lost in two restarts")
  void twoRestartsLoseNoCommand() {
    overSeeds(cluster -> {
      var commands = Stream.of("abcdefghijkl".split("")).map(Mark::new).toList();
      commands.forEach(command -> cluster.replicate(command, 3));
      restartAll(cluster);
      cluster.replicate(new Mark("after the first restart"), 1);
      restartAll(cluster);
      cluster.replicate(new Mark("after the second restart"), 3);
      cluster.peers().forEach(id -> assertThat(cluster.applied(id)).containsAll(commands));
    });
  }
}
