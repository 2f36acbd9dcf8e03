package io.pekkoraft.internal.election;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class MailboxClockTest {
  private long realNanos = 1_000;
  private final MailboxClock clock = new MailboxClock(() -> realNanos, Duration.ofNanos(10));

  @Test
  @DisplayName("the clock advances with real time while timers are on time")
  void followsRealTime() {
    var began = clock.now();
    for (var i = 0; i < 10; i++) {
      clock.expect(Duration.ofNanos(100));
      realNanos += 105;
      assertThat(clock.timerFired()).isZero();
    }
    assertThat(clock.now() - began).isEqualTo(1_050);
  }

  @Test
  @DisplayName("the clock stops while a timer that is due has not been handled")
  void stopsWhileTimerIsLate() {
    var began = clock.now();
    clock.expect(Duration.ofNanos(100));
    realNanos += 5_000;
    assertThat(clock.now() - began).isEqualTo(110);
    assertThat(clock.timerFired()).isEqualTo(Duration.ofNanos(4_890));
    assertThat(clock.now() - began).isEqualTo(110);

    realNanos += 50;
    assertThat(clock.now() - began).isEqualTo(160);
  }

  @Test
  @DisplayName(
      "the clock omits the delay of a late timer, even if another timer replaces that timer")
  void replacedTimer() {
    var began = clock.now();
    clock.expect(Duration.ofNanos(100));
    realNanos += 5_000;
    clock.expect(Duration.ofNanos(100));
    realNanos += 50;

    assertThat(clock.now() - began).isEqualTo(160);
  }
}
