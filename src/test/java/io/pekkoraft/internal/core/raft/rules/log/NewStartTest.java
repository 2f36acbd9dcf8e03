package io.pekkoraft.internal.core.raft.rules.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class NewStartTest {
  private static final long NOW = Instant.parse("2027-01-01T00:00:00Z").toEpochMilli();
  private static final long HOUR = Duration.ofHours(1).toMillis();

  /** The entries of an hour, at five million a second. */
  private static final long BUSY_HOUR = 5_000 * HOUR;

  @Test
  @DisplayName(
      "a start exceeds what a group from any earlier start has reached, whichever backup it is"
          + " from")
  void chainOfRestores() {
    var first = NewStart.after(7, NOW).value();
    var ofSameBackup = NewStart.after(7, NOW + HOUR).value();
    var ofLaterBackup = NewStart.after(first + 9, NOW + 2 * HOUR).value();
    var withoutBackup = NewStart.after(0, NOW + 3 * HOUR).value();

    assertThat(first).isEqualTo(630_720_000_000_000L);
    assertThat(ofSameBackup).isGreaterThan(first + BUSY_HOUR);
    assertThat(ofLaterBackup).isGreaterThan(ofSameBackup + BUSY_HOUR);
    assertThat(withoutBackup).isGreaterThan(ofLaterBackup + BUSY_HOUR);
  }

  @Test
  @DisplayName("with a clock that is behind the known numbers, a start leaves a gap of weeks")
  void wrongClock() {
    var known = NewStart.after(0, NOW).value();

    assertThat(NewStart.after(known, NOW - HOUR).value()).isGreaterThan(known + 500 * BUSY_HOUR);
    assertThat(NewStart.after(7, 0).value()).isGreaterThan(500 * BUSY_HOUR);
  }

  @Test
  @DisplayName("restores of one backup rise, even if its group had begun by a clock that was ahead")
  void groupAheadOfClock() {
    var saved = NewStart.after(0, NOW + 2 * HOUR + 1).value();

    var first = NewStart.afterBackup(saved, NOW, NOW + HOUR).value();
    var second = NewStart.afterBackup(saved, NOW, NOW + 2 * HOUR).value();
    var third = NewStart.afterBackup(saved, NOW, NOW + 3 * HOUR).value();

    assertThat(first).isGreaterThan(saved + BUSY_HOUR);
    assertThat(second).isGreaterThan(first + BUSY_HOUR);
    assertThat(third).isGreaterThan(second + BUSY_HOUR);
    assertThat(NewStart.afterBackup(7, NOW - HOUR, NOW)).isEqualTo(NewStart.after(0, NOW));
  }

  @Test
  @DisplayName("JavaScript reads the numbers exactly until 2053")
  void fitsDouble() {
    assertThat(NewStart.after(0, Instant.parse("2053-01-01T00:00:00Z").toEpochMilli()).value())
        .isLessThan(1L << 53);
  }
}
