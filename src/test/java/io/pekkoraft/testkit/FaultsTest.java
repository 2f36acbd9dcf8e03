package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.WithoutLogging;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Checks that the simulated disk and network faults have their documented effects. */
@Tag("simulated")
@ExtendWith(WithoutLogging.class)
@FullTier
class FaultsTest {
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final int SEEDS = 40;

  private static Simulation simulation() {
    return Simulation.of(CountingStateMachine::new).peers(3);
  }

  @Test
  @DisplayName("a peer stops when its disk is full, and catches up after a restart with free space")
  void fullDisk() {
    simulation()
        .run(cluster -> {
          var leader = cluster.awaitLeader();
          cluster.disk(leader).fill(SECOND);
          var lost = cluster.propose(leader, new Mark("x"));
          cluster.await("the peer stops", () -> !cluster.isRunning(leader));
          assertThat(lost.outcome()).isEqualTo(Request.Outcome.UNKNOWN);
          cluster.runFor(SECOND);
          cluster.start(leader);
          cluster.replicate(new Mark("y"), 3);
        });
  }

  /** Whether a write that is in progress during the failure survives a restart. */
  private static boolean survives(long seed, BiConsumer<Cluster, PeerId> failure) {
    var survived = new AtomicBoolean();
    simulation()
        .peers(1)
        .seed(seed)
        .run(cluster -> {
          var peer = cluster.awaitLeader();
          cluster.disk(peer).stall(SECOND);
          cluster.propose(peer, new Mark("x"));
          cluster.await("a write is in progress", () -> cluster.disk(peer).isWriting());
          failure.accept(cluster, peer);
          cluster.start(peer);
          cluster.awaitLeader();
          cluster.runFor(SECOND);
          survived.set(cluster.applied(peer).contains(new Mark("x")));
        });
    return survived.get();
  }

  private static long countSurvivingWrites(BiConsumer<Cluster, PeerId> failure) {
    return LongStream.rangeClosed(1, SEEDS).filter(seed -> survives(seed, failure)).count();
  }

  @Test
  @DisplayName(
      "a write that was not acknowledged may or may not survive a power loss, depending on the"
          + " seed")
  void powerLoss() {
    assertThat(countSurvivingWrites(Cluster::losePower))
        .as("seeds with which the write survives")
        .isBetween(1L, SEEDS - 1L);
  }

  @Test
  @DisplayName(
      "a write that kill -9 left in the operating system's cache may be lost in a later power loss")
  void killedAndThenWithoutPower() {
    var afterKill = countSurvivingWrites(Cluster::crash);
    var afterKillAndPowerLoss =
        countSurvivingWrites((cluster, peer) -> {
          cluster.crash(peer);
          cluster.losePower(peer);
        });
    assertThat(afterKillAndPowerLoss)
        .as("seeds with which the write survives")
        .isPositive()
        .isLessThan(afterKill);
  }

  @Test
  @DisplayName(
      "a slow link delays one follower, but not the commit by the leader and the second follower")
  void slowLink() {
    simulation()
        .run(cluster -> {
          var leader = cluster.awaitLeader();
          cluster.network().slow(leader, cluster.others(leader).get(0), Duration.ofMillis(100));
          var began = cluster.time();
          cluster.replicate(new Mark("x"), 2);
          assertThat(cluster.time().minus(began)).isLessThan(Duration.ofMillis(90));
          cluster.replicate(new Mark("y"), 3);
          assertThat(cluster.time().minus(began)).isGreaterThan(Duration.ofMillis(100));
        });
  }

  @Test
  @DisplayName("a disk stall also delays a write that is already in progress")
  void stall() {
    simulation()
        .peers(1)
        .run(cluster -> {
          var peer = cluster.awaitLeader();
          cluster.slowDisks(Duration.ofMillis(20));
          var write = cluster.propose(peer, new Mark("x"));
          cluster.await("a write is in progress", () -> cluster.disk(peer).isWriting());
          cluster.disk(peer).stall(SECOND);
          cluster.runFor(Duration.ofMillis(900));
          assertThat(write.outcome()).isEqualTo(Request.Outcome.PENDING);
          cluster.runFor(Duration.ofMillis(200));
          assertThat(write.outcome()).isEqualTo(Request.Outcome.DONE);
        });
  }
}
