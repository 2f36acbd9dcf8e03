package io.pekkoraft.guide;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.Slow;
import io.pekkoraft.testkit.Simulation;
import io.pekkoraft.testkit.StateMachineTestKit;
import java.time.Duration;
import java.util.Map;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** The examples of docs/guide/time-and-timers.md. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Slow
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
        .run(
            cluster -> {
              cluster.replicate(new Seats.Reserve("1A"), 3);
              cluster.runFor(Duration.ofSeconds(595));
              cluster.crash(cluster.awaitLeader());
              cluster.await(
                  "the seat is free", () -> cluster.appliedBy(new Seats.Expire("1A")) == 2);
            });
  }
}
