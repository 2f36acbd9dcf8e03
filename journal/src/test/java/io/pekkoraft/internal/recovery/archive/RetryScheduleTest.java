package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.common.util.BackgroundJob;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class RetryScheduleTest {
  private static final Optional<Throwable> FAILURE = Optional.of(new IOException("away"));

  private long nanos;
  private final RetrySchedule schedule =
      new RetrySchedule("bases", Duration.ofSeconds(5), 4, () -> nanos);

  private static BackgroundJob.Next inSeconds(int seconds) {
    return BackgroundJob.Next.after(Duration.ofSeconds(seconds));
  }

  @Test
  @DisplayName("the first run is due at once, and the next an interval after its beginning")
  void interval() {
    assertThat(schedule.beginIfDue()).isTrue();
    nanos += Duration.ofSeconds(2).toNanos();

    assertThat(schedule.end(Optional.empty())).isEqualTo(inSeconds(3));
    assertThat(schedule.beginIfDue()).isFalse();
    nanos += Duration.ofSeconds(3).toNanos();
    assertThat(schedule.beginIfDue()).isTrue();
  }

  @Test
  @DisplayName("each failure doubles the wait up to its limit, and a success ends that")
  void backoff() {
    schedule.beginIfDue();

    assertThat(schedule.end(FAILURE)).isEqualTo(inSeconds(10));
    assertThat(schedule.end(FAILURE)).isEqualTo(inSeconds(20));
    assertThat(schedule.end(FAILURE)).isEqualTo(inSeconds(20));
    assertThat(schedule.failure()).isEqualTo(FAILURE);
    assertThat(schedule.end(Optional.empty())).isEqualTo(inSeconds(5));
  }

  @Test
  @DisplayName("a request to hurry during a run holds for the next one")
  void hurry() {
    schedule.beginIfDue();
    schedule.hurry();

    assertThat(schedule.end(Optional.empty())).isEqualTo(BackgroundJob.Next.NOW);
  }
}
