package io.pekkoraft.internal.cluster.placement.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class StartThrottleTest {
  private static final List<String> WANTED = List.of("g1", "g2", "g3", "g4", "g5");
  private static final int MAX_WITHOUT_LEADER = 2;
  private static final long TIMEOUT_NANOS = 100;

  private final StartThrottle startThrottle = new StartThrottle(MAX_WITHOUT_LEADER, TIMEOUT_NANOS);

  @Test
  @DisplayName("a peer starts only while fewer than two started peers know no leader")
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
    assertThat(startThrottle.next(WANTED, TIMEOUT_NANOS)).isEmpty();
    assertThat(startThrottle.next(WANTED, TIMEOUT_NANOS + 1)).containsExactly("g3", "g4");
    assertThat(startThrottle.allStarted(WANTED)).isFalse();
  }
}
