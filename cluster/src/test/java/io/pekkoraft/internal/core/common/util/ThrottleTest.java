package io.pekkoraft.internal.core.common.util;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ThrottleTest {
  private long now;

  @Test
  @DisplayName("copies keep their rate, also after a long time without one")
  void rate() {
    var throttle = new Throttle(1000, () -> now, nanos -> now += nanos);
    now = Duration.ofHours(1).toNanos();

    IntStream.range(0, 100).forEach(page -> throttle.accept(100));

    assertThat(Duration.ofNanos(now).minusHours(1).toMillis()).isBetween(9_900L, 10_000L);
  }
}
