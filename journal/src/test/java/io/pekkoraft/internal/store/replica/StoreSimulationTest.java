package io.pekkoraft.internal.store.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.Seeds;
import io.pekkoraft.WithoutLogging;
import io.pekkoraft.internal.store.writer.FencingScenarios;
import io.pekkoraft.testkit.SimulatedStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@Tag("simulated")
@ExtendWith(WithoutLogging.class)
@FullTier
class StoreSimulationTest {
  @Test
  @DisplayName(
      "under random faults, every read handle of a replica is the result of the accepted batches")
  void chaos() {
    IntStream.iterate(Integer.getInteger("sim.seed", 1), seed -> seed + 1)
        .limit(Integer.getInteger("sim.seeds", 3))
        .forEach(StoreScenarios::chaos);
  }

  @Test
  @DisplayName("under random faults, no incarnation writes after its group has fenced it")
  void fencing() {
    var counts =
        IntStream.iterate(Integer.getInteger("sim.seed", 1), seed -> seed + 1)
            .limit(Seeds.count(4))
            .mapToObj(FencingScenarios::chaos)
            .reduce(FencingScenarios.Counts::plus)
            .orElseThrow();

    System.out.println("Fencing: " + counts);
    assertThat(counts.writes()).isPositive();
    assertThat(counts.recoveries()).isPositive();
    assertThat(counts.refusals()).isPositive();
  }

  @Test
  @DisplayName("batches of outdated writers change nothing")
  void outdatedWriters() {
    StoreScenarios.outdatedWriters(1);
  }

  @Test
  @DisplayName("a snapshot and the log after it restore what a crash has lost")
  void crashes() {
    StoreScenarios.crashesAfterCheckpoints(1);
  }

  @Test
  @DisplayName(
      "a follower that has missed discarded entries gets a copy once it has space, and restarts"
          + " from it")
  void copy() {
    StoreScenarios.run(
        1,
        StoreScenarios.SHORT_LOG,
        (cluster, scenario) -> {
          var follower = cluster.others(cluster.awaitLeader()).get(0);
          scenario.write(30);
          cluster.crash(follower);
          cluster.runFor(Duration.ofSeconds(3));
          scenario.write(100);
          SimulatedStore.on(cluster.disk(follower)).nearlyFill(Duration.ofSeconds(3));
          cluster.start(follower);
          cluster.runFor(Duration.ofSeconds(2));
          assertThat(scenario.replica(follower).whenStored(31)).isNotDone();
          cluster.await("the copy", scenario.replica(follower).whenStored(130)::isDone);
          cluster.awaitAgreement();
          cluster.restart(follower);
        });
  }

  @Test
  @DisplayName(
      "a full follower stops no write, gets neither entries nor leadership, and catches up when it"
          + " has room")
  void fullFollower() {
    for (var log : List.of("", StoreScenarios.SHORT_LOG)) {
      StoreScenarios.run(
          1,
          log,
          (cluster, scenario) -> {
            var leader = cluster.awaitLeader();
            var follower = cluster.others(leader).get(0);
            cluster.runFor(Duration.ofSeconds(2));
            SimulatedStore.on(cluster.disk(follower)).nearlyFill(Duration.ofMinutes(1));
            scenario.write(100);

            cluster.runFor(Duration.ofSeconds(5));

            assertThat(scenario.replica(leader).writeRefusal()).isEmpty();
            assertThat(scenario.replica(follower).whenStored(5)).isNotDone();
            assertThat(cluster.status(follower).orElseThrow().hasCaughtUp()).isFalse();

            SimulatedStore.on(cluster.disk(follower)).nearlyFill(Duration.ZERO);
            cluster.await(
                "the follower catches up", scenario.replica(follower).whenStored(100)::isDone);
          });
    }
  }

  @Test
  @DisplayName("a full leader transfers leadership, and refuses no write meanwhile")
  void fullLeader() {
    StoreScenarios.run(
        1,
        "",
        (cluster, scenario) -> {
          var full = cluster.awaitLeader();
          scenario.write(1);
          SimulatedStore.on(cluster.disk(full)).nearlyFill(Duration.ofSeconds(10));

          cluster.await(
              "another leader",
              Duration.ofSeconds(1),
              () -> {
                assertThat(scenario.replica(full).writeRefusal()).isEmpty();
                return cluster.leader().filter(leader -> !leader.equals(full)).isPresent();
              });
          SimulatedStore.on(cluster.disk(full)).nearlyFill(Duration.ZERO);
        });
  }

  @Test
  @DisplayName(
      "while the quorum needs a full disk, the writer refuses writes and batches still commit")
  void fullQuorum() {
    StoreScenarios.run(
        1,
        "",
        (cluster, scenario) -> {
          var leader = cluster.awaitLeader();
          var full = cluster.others(leader).get(0);
          var other = cluster.others(leader).get(1);
          SimulatedStore.on(cluster.disk(full)).nearlyFill(Duration.ofMinutes(5));
          scenario.write(10);

          cluster.crash(other);
          scenario.write(10);
          assertThat(scenario.replica(leader).writeRefusal().orElseThrow())
              .contains("[" + full + "]", "min-free-space");
          cluster.start(other);
          cluster.await(
              "writes are allowed", () -> scenario.replica(leader).writeRefusal().isEmpty());

          SimulatedStore.on(cluster.disk(leader)).nearlyFill(Duration.ofMinutes(5));
          cluster.runFor(Duration.ofSeconds(5));
          scenario.write(10);
          assertThat(scenario.replica(leader).writeRefusal()).isPresent();
          cluster.await("the full follower has all", scenario.replica(full).whenStored(30)::isDone);
        });
  }

  @Test
  @DisplayName(
      "a copy ends under writes that far exceed the kept log, and resumes after its source, its"
          + " connection and its receiver have failed")
  void longCopy() {
    LongStream.rangeClosed(1, Seeds.count(3)).forEach(StoreScenarios::longCopy);
  }

  @Test
  @DisplayName("a copy is exact although its receiver's disk fails at any write")
  void interruptedCopy() {
    LongStream.rangeClosed(1, Seeds.count(2)).forEach(StoreScenarios::interruptedCopy);
  }

  @Test
  @DisplayName("a leader offers its newest snapshot during a copy")
  void movingOffer() {
    StoreScenarios.movingOffer(1);
  }

  @Test
  @DisplayName("a follower that has installed a snapshot keeps the copied batches in a power cut")
  void crashAfterCopy() {
    StoreScenarios.crashAfterCopy(1);
  }

  @Test
  @DisplayName("a membership change waits for a long copy, but not for one that lacks space")
  void newVoters() {
    StoreScenarios.newVoters(1);
  }

  @Test
  @DisplayName("a group that needs its follower goes on when the source of the copy is lost")
  void lostSource() {
    LongStream.rangeClosed(1, Seeds.count(2)).forEach(StoreScenarios::lostSource);
  }

  @Test
  @DisplayName("a replica whose store is behind its snapshot gets a copy")
  void lostStores() {
    StoreScenarios.lostStores(1);
  }

  @Test
  @DisplayName("a busy group sends few messages to its slower follower")
  void quorumFirst() {
    var messages = new ArrayList<Long>();
    for (var setting : List.of("leadership.quorum-first = off", "")) {
      StoreScenarios.run(
          1,
          setting,
          (cluster, scenario) -> {
            scenario.write(100);
            var before = cluster.network().messages();
            scenario.write(300);
            messages.add(cluster.network().messages() - before);
          });
    }
    assertThat(messages.get(1)).isLessThan(messages.get(0) * 3 / 4);
  }

  @Test
  @DisplayName("a stalled disk of any peer delays a busy group once, until the next heartbeat")
  void stallInFastestQuorum() {
    StoreScenarios.run(
        1,
        "",
        (cluster, scenario) -> {
          for (var peer : cluster.peers()) {
            scenario.write(100);
            cluster.disk(peer).stall(Duration.ofMillis(800));
            var waits = new ArrayList<Long>();
            for (var i = 0; i < 50; i++) {
              var start = cluster.time();
              scenario.commit(new ReplicaCommand.BeginEpoch());
              waits.add(cluster.time().minus(start).toMillis());
            }
            assertThat(waits)
                .allMatch(millis -> millis <= 70)
                .filteredOn(millis -> millis > 20)
                .hasSizeLessThan(2);
            cluster.runFor(Duration.ofSeconds(1));
          }
        });
  }

  @Test
  @DisplayName("a batch can hold a value of max-command-size")
  void largeValue() {
    StoreScenarios.run(
        1,
        "",
        (cluster, scenario) ->
            assertThat(scenario.commit(scenario.batch(0, 1, 128 * 1024)).lastBatch()).isOne());
  }

  @Test
  @DisplayName(
      "applied entries leave the heap without a snapshot, and a follower and a restart still find"
          + " them")
  void appliedEntriesLeaveHeap() {
    StoreScenarios.run(
        1,
        "",
        (cluster, scenario) -> {
          var leader = cluster.awaitLeader();
          var follower = cluster.others(leader).get(0);
          cluster.crash(follower);
          for (var number = 1; number <= 100; number++) {
            scenario.commit(scenario.batch(0, number, 32 << 10));
          }

          var status = cluster.status(leader).orElseThrow();
          assertThat(status.lastIndex().value() - status.firstIndex().value()).isLessThan(20);
          cluster.start(follower);
          cluster.await(
              "the follower catches up", scenario.replica(follower).whenStored(100)::isDone);
          cluster.peers().forEach(cluster::crash);
          cluster.peers().forEach(cluster::start);
        });
  }
}
