package io.pekkoraft.internal.core.raft.rules.election;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class RecentDelaysTest {
  private static final long SECOND_NANOS = Duration.ofSeconds(1).toNanos();

  private final RecentDelays recentDelays = new RecentDelays();

  @Test
  @DisplayName("the longest delay is remembered for 10 to 20 seconds")
  void remembersLongestDelay() {
    recentDelays.add(Duration.ofNanos(7), 0);
    recentDelays.add(Duration.ofNanos(9), SECOND_NANOS);
    recentDelays.add(Duration.ofNanos(8), 2 * SECOND_NANOS);
    assertThat(recentDelays.longest(11 * SECOND_NANOS)).isEqualTo(Duration.ofNanos(9));

    recentDelays.add(Duration.ofNanos(3), 12 * SECOND_NANOS);
    assertThat(recentDelays.longest(60 * SECOND_NANOS)).isZero();
    assertThat(recentDelays.longest(22 * SECOND_NANOS)).isEqualTo(Duration.ofNanos(3));
    assertThat(recentDelays.longest(19 * SECOND_NANOS)).isEqualTo(Duration.ofNanos(9));
  }

  @Test
  @DisplayName("a delay is forgotten even if the monotonic clock is negative, as in some JVMs")
  void negativeClock() {
    recentDelays.add(Duration.ofNanos(9), -60 * SECOND_NANOS);
    recentDelays.add(Duration.ofNanos(3), -30 * SECOND_NANOS);
    assertThat(recentDelays.longest(-30 * SECOND_NANOS)).isEqualTo(Duration.ofNanos(3));
    assertThat(recentDelays.longest(-5 * SECOND_NANOS)).isZero();
  }
}
