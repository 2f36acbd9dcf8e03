package io.pekkoraft.internal.core.raft.snapshotfile;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class WriteThrottleTest {
  private static final long NANOS_PER_MILLI = 1_000_000;
  private static final int BYTES_BETWEEN_PAUSES = 1000;

  private final List<Long> pauseNanos = new ArrayList<>();
  private long nowNanos = 42;

  private WriteThrottle throttle(double factor) {
    return new WriteThrottle(
        BYTES_BETWEEN_PAUSES,
        new WriteThrottle.Pause(
            factor,
            () -> nowNanos,
            nanos -> {
              pauseNanos.add(nanos);
              nowNanos += nanos;
            }));
  }

  private void write(WriteThrottle throttle, int bytes, long nanos) {
    nowNanos += nanos;
    throttle.afterWrite(bytes);
  }

  @Test
  @DisplayName("a pause lasts the factor times the time spent writing since the last pause")
  void pauseIsProportionalToWork() {
    var throttle = throttle(2);
    write(throttle, 999, 3 * NANOS_PER_MILLI);
    assertThat(pauseNanos).isEmpty();

    write(throttle, 1, 2 * NANOS_PER_MILLI);
    assertThat(pauseNanos).containsExactly(10 * NANOS_PER_MILLI);

    write(throttle, 1500, NANOS_PER_MILLI);
    assertThat(pauseNanos)
        .as("the previous pause does not count as work")
        .containsExactly(10 * NANOS_PER_MILLI, 2 * NANOS_PER_MILLI);
  }

  @Test
  @DisplayName("no pause is longer than 100 ms, because a stopping peer waits for the pause to end")
  void pauseIsLimited() {
    write(throttle(1), BYTES_BETWEEN_PAUSES, 60_000 * NANOS_PER_MILLI);
    assertThat(pauseNanos).containsExactly(100 * NANOS_PER_MILLI);
  }

  @Test
  @DisplayName("a factor of 0 disables the pauses")
  void factorZeroDisablesPauses() {
    write(throttle(0), 5000, NANOS_PER_MILLI);
    assertThat(pauseNanos).isEmpty();
  }
}
