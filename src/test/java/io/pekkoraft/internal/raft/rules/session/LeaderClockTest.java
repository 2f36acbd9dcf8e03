package io.pekkoraft.internal.raft.rules.session;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class LeaderClockTest {
  private static SessionTable sessionsAt(long clock) {
    var sessions = new SessionTable();
    sessions.advance(clock);
    return sessions;
  }

  @Test
  @DisplayName(
      "thesis §6.3 a leader's timestamps continue from the last applied one, at the rate of its own"
          + " monotonic clock")
  void continuesFromLastTimestamp() {
    var clock = new LeaderClock(sessionsAt(5000), 70);
    assertThat(clock.timestampAt(70)).isEqualTo(5000);
    assertThat(clock.timestampAt(95)).isEqualTo(5025);
  }

  @Test
  @DisplayName("the monotonic clock may start at any value, also below zero")
  void negativeMonotonicClock() {
    assertThat(new LeaderClock(sessionsAt(5000), -70).timestampAt(30)).isEqualTo(5100);
  }
}
