package io.pekkoraft.internal.core.raft.rules.election;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class MailboxClockTest {
  private static final long WAIT_NANOS = 100;
  private static final long GRACE_NANOS = 10;

  private long realNanos = 1_000;
  private final MailboxClock clock =
      new MailboxClock(() -> realNanos, Duration.ofNanos(GRACE_NANOS));

  @Test
  @DisplayName("the clock advances with real time while timers are on time")
  void followsRealTime() {
    var began = clock.now();
    for (var i = 0; i < 10; i++) {
      clock.timerSet(Duration.ofNanos(WAIT_NANOS));
      realNanos += WAIT_NANOS + GRACE_NANOS / 2;
      assertThat(clock.timerFired()).isZero();
    }
    assertThat(clock.now() - began).isEqualTo(10 * (WAIT_NANOS + GRACE_NANOS / 2));
  }

  @Test
  @DisplayName("the clock stops while a timer that is due has not been handled")
  void stopsWhileTimerIsLate() {
    var began = clock.now();
    clock.timerSet(Duration.ofNanos(WAIT_NANOS));
    realNanos += 5_000;
    assertThat(clock.now() - began).isEqualTo(WAIT_NANOS + GRACE_NANOS);
    assertThat(clock.timerFired()).isEqualTo(Duration.ofNanos(5_000 - WAIT_NANOS - GRACE_NANOS));
    assertThat(clock.now() - began).isEqualTo(WAIT_NANOS + GRACE_NANOS);

    realNanos += 50;
    assertThat(clock.now() - began).isEqualTo(WAIT_NANOS + GRACE_NANOS + 50);
  }

  @Test
  @DisplayName(
      "the clock omits the delay of a late timer, even if another timer replaces that timer")
  void replacedTimer() {
    var began = clock.now();
    clock.timerSet(Duration.ofNanos(WAIT_NANOS));
    realNanos += 5_000;
    clock.timerSet(Duration.ofNanos(WAIT_NANOS));
    realNanos += 50;

    assertThat(clock.now() - began).isEqualTo(WAIT_NANOS + GRACE_NANOS + 50);
  }
}
