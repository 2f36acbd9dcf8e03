package io.pekkoraft.guide;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.testkit.Simulation;
import io.pekkoraft.testkit.StateMachineTestKit;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Runs the code examples of docs/raft/timers.md. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class SeatsTest {
  private final ActorTestKit testKit =
      ActorTestKit.create(ConfigFactory.load("in-memory-long-timeouts.conf"));

  @AfterAll
  void shutdown() {
    testKit.shutdownTestKit();
  }

  @Test
  @DisplayName("a reservation expires after ten minutes, unless it is confirmed")
  void withoutGroup() {
    var seats = StateMachineTestKit.create(testKit.system(), new Seats());
    assertThat(seats.run(new Seats.Reserve("1A")).result()).isTrue();
    seats.run(new Seats.Reserve("1B"));
    seats.run(new Seats.Confirm("1B"));

    seats.advance(Duration.ofMinutes(9));
    seats.restart();
    assertThat(seats.timers()).isEqualTo(Map.of("1A", Duration.ofMinutes(1)));

    seats.advance(Duration.ofMinutes(1));
    assertThat(seats.state().takenAt()).containsOnlyKeys("1B");
  }

  @Test
  @DisplayName("a reservation expires although its leader has crashed")
  void inSimulator() {
    Simulation.of(Seats::new)
        .linearizable()
        .run(cluster -> {
          cluster.replicate(new Seats.Reserve("1A"), 3);
          cluster.runFor(Duration.ofSeconds(595));
          cluster.crash(cluster.awaitLeader());
          cluster.await("the seat is free", () -> cluster.appliedBy(new Seats.Expire("1A")) == 2);
        });
  }

  @Test
  @DisplayName("a schedule of instants catches up after an outage, and survives a snapshot")
  void schedule() {
    var billing = StateMachineTestKit.create(testKit.system(), new Billing());
    billing.setWallClock(Instant.parse("2027-03-01T00:00:00Z"));
    billing.run(new Billing.Charge(Instant.parse("2027-03-01T00:00:00Z")));

    billing.setWallClock(Instant.parse("2027-03-03T18:00:00Z")); // as after an outage
    billing.advance(Duration.ZERO);
    assertThat(billing.state().chargedDays()).isEqualTo(3);
    assertThat(billing.timers()).isEqualTo(Map.of("billing", Duration.ofHours(6)));

    billing.restart();
    assertThat(billing.advance(Duration.ofHours(6).minusMillis(1))).isEmpty();
    assertThat(billing.advance(Duration.ofMillis(1))).hasSize(1);
  }
}
