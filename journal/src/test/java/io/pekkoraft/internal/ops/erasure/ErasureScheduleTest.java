package io.pekkoraft.internal.ops.erasure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ErasureScheduleTest {
  private final ErasureSchedule schedule = new ErasureSchedule(Duration.ofMinutes(100));

  private static Instant minute(int number) {
    return Instant.ofEpochSecond(60L * number);
  }

  @ParameterizedTest
  @CsvSource({
    "49, false, true, false",
    "51, false, false, true",
    "4, true, true, false",
    "6, true, true, true",
    "6, true, false, false"
  })
  @DisplayName("a pass is due at half time, or soon after a started node has dropped a replica")
  void due(int now, boolean hasDropped, boolean isFirst, boolean isDue) {
    assertThat(schedule.isDue(minute(0), hasDropped, isFirst, minute(now))).isEqualTo(isDue);
  }

  @ParameterizedTest
  @CsvSource({
    "50, 74, false, ALL_FOLLOWERS",
    "50, 74, true, RUNNING_FOLLOWERS",
    "50, 76, false, NONE",
    "200, 204, false, ALL_FOLLOWERS",
    "200, 206, true, NONE"
  })
  @DisplayName("logs are kept for followers until the last quarter, and briefly in a late pass")
  void patience(int began, int now, boolean isRequested, ErasureSchedule.Patience expected) {
    assertThat(schedule.patience(minute(0), minute(began), isRequested, minute(now)))
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"49, 51, true", "38, 51, false", "60, 63, false"})
  @DisplayName("late sweeps share a pass, which begins within five eighths of the time")
  void tooSoon(int lastPass, int now, boolean expected) {
    assertThat(schedule.isTooSoon(minute(0), minute(lastPass), minute(now))).isEqualTo(expected);
  }

  @Test
  @DisplayName("an erasure is overdue only after the deadline, which can't be zero")
  void overdue() {
    assertThat(schedule.overdue(minute(0), minute(99))).isZero();
    assertThat(schedule.overdue(minute(0), minute(103))).hasMinutes(3);
    assertThatThrownBy(() -> new ErasureSchedule(Duration.ZERO))
        .hasMessageContaining("erase-within");
  }
}
