package io.pekkoraft.internal.eventstore.regroup;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class StallDetectorTest {

  private final StallDetector detector = new StallDetector();

  private void failEvery(long intervalMillis, long untilMillis) {
    for (long now = 0; now <= untilMillis; now += intervalMillis) {
      detector.failed("no answer in time", now);
    }
  }

  @Test
  @DisplayName("a regrouping is stuck after a minute of failures, and no longer when they end")
  void lastingFailures() {
    failEvery(10_000, 50_000);
    assertThat(detector.problem(60_000)).isEmpty();

    detector.failed("a disk is full", 60_000);

    assertThat(detector.problem(60_000).orElseThrow().description())
        .contains("Cause: a disk is full", "ctl groups --cancel");
    assertThat(detector.problem(60_001 + StallDetector.FORGET_AFTER_MILLIS)).isEmpty();
  }

  @Test
  @DisplayName("occasional failures do not add up")
  void occasionalFailures() {
    failEvery(60_000, 600_000);

    assertThat(detector.problem(600_000)).isEmpty();
  }

  @Test
  @DisplayName("a regrouping is stuck when it lifts its seal, or begins again, for the third time")
  void repeats() {
    for (var i = 1; i < StallDetector.STUCK_AFTER_REPEATS; i++) {
      detector.unsealed();
      detector.restarted();
    }
    assertThat(detector.problem(0)).isEmpty();

    detector.restarted();
    assertThat(detector.problem(0).orElseThrow().text()).contains("begun again 3 times");
    detector.unsealed();
    assertThat(detector.problem(0).orElseThrow().text()).contains("requests wait 3 times");
  }
}
