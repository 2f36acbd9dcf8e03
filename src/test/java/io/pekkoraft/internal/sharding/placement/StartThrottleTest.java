package io.pekkoraft.internal.sharding.placement;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class StartThrottleTest {
  private static final List<String> WANTED = List.of("g1", "g2", "g3", "g4", "g5");

  private final StartThrottle startThrottle = new StartThrottle(2, 100);

  @Test
  @DisplayName(
      "at most two peers start at a time, and further peers start when those know their"
          + " leaders")
  void fewAtATime() {
    assertThat(startThrottle.next(WANTED, 0)).containsExactly("g1", "g2");
    assertThat(startThrottle.next(WANTED, 1)).isEmpty();
    startThrottle.leaderFound("g1");
    assertThat(startThrottle.next(WANTED, 2)).containsExactly("g3");
    startThrottle.leaderFound("g2");
    startThrottle.leaderFound("g3");
    assertThat(startThrottle.next(WANTED, 3)).containsExactly("g4", "g5");
    assertThat(startThrottle.allStarted(WANTED)).isTrue();
    startThrottle.leaderFound("g4");
    assertThat(startThrottle.next(WANTED, 4)).isEmpty();
  }

  @Test
  @DisplayName("peers that find no leader delay the others only for a limited time")
  void limitedDelay() {
    assertThat(startThrottle.next(WANTED, 0)).containsExactly("g1", "g2");
    assertThat(startThrottle.next(WANTED, 100)).isEmpty();
    assertThat(startThrottle.next(WANTED, 101)).containsExactly("g3", "g4");
    assertThat(startThrottle.allStarted(WANTED)).isFalse();
  }
}
