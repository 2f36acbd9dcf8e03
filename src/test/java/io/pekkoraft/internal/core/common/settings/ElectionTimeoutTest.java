package io.pekkoraft.internal.core.common.settings;

import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ElectionTimeoutTest {
  private static final int MAX_EXTENSION_FACTOR = 8;
  private static final ElectionTimeout TIMEOUT =
      new ElectionTimeout(ofMillis(150), ofMillis(300), MAX_EXTENSION_FACTOR);

  @Test
  @DisplayName("an election timeout is positive, and its maximum is above its minimum")
  void invalidRange() {
    var duration = ofMillis(150);
    assertThatThrownBy(() -> new ElectionTimeout(duration, duration))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> new ElectionTimeout(Duration.ZERO, duration))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  @DisplayName("§5.2 election timeouts are random, within their limits, and determined by the seed")
  void random() {
    var random = new Random(1);
    var sameSeed = new Random(1);
    for (var i = 0; i < 1000; i++) {
      var drawn = TIMEOUT.draw(random);
      assertThat(drawn).isBetween(ofMillis(150), ofMillis(300));
      assertThat(TIMEOUT.draw(sameSeed)).isEqualTo(drawn);
    }

    assertThat(TIMEOUT.draw(random)).isNotEqualTo(TIMEOUT.draw(random));
  }

  @Test
  @DisplayName(
      "the election timeout is not extended if the gap between heartbeats is less than half of its"
          + " minimum")
  void heartbeatsOnTime() {
    assertThat(TIMEOUT.extendedFor(ofMillis(65))).isEqualTo(TIMEOUT);
  }

  @Test
  @DisplayName(
      "the election timeout is at least twice the longest gap between heartbeats, up to the"
          + " configured factor")
  void lateHeartbeats() {
    var extended = TIMEOUT.extendedFor(ofMillis(300));
    assertThat(extended.min()).isEqualTo(ofMillis(600));
    assertThat(extended.max()).isEqualTo(ofMillis(1200));

    var capped = TIMEOUT.extendedFor(Duration.ofMinutes(1));
    assertThat(capped.min()).isEqualTo(ofMillis(1200));
    assertThat(capped.max()).isEqualTo(ofMillis(2400));
  }

  @Test
  @DisplayName(
      "the delay of a staggered election grows by a quarter of the minimum timeout for each earlier"
          + " candidate")
  void staggeredDelay() {
    var timeout = new ElectionTimeout(ofMillis(1000), ofMillis(2000));
    var random = new Random(1);
    // The first candidate waits for the initial wait, plus a random time of up to an eighth of the
    // minimum.
    for (var i = 0; i < 1000; i++) {
      assertThat(timeout.staggeredDelay(ofMillis(500), 0, timeout, random))
          .isBetween(ofMillis(500), ofMillis(625));
      assertThat(timeout.staggeredDelay(ofMillis(500), 1, timeout, random))
          .isBetween(ofMillis(750), ofMillis(875));
    }
  }

  @Test
  @DisplayName(
      "the wait for peers of higher priority grows with their number, up to the maximum timeout")
  void priorityDelay() {
    assertThat(TIMEOUT.priorityDelay(0)).isZero();
    assertThat(TIMEOUT.priorityDelay(1)).isEqualTo(ofMillis(150));
    assertThat(TIMEOUT.priorityDelay(2)).isEqualTo(ofMillis(300));
    assertThat(TIMEOUT.priorityDelay(100)).isEqualTo(ofMillis(300));
  }
}
