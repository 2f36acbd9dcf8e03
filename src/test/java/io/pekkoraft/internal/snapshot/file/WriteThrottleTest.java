package io.pekkoraft.internal.snapshot.file;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class WriteThrottleTest {
  private static final long MILLI = 1_000_000;

  private final List<Long> pauses = new ArrayList<>();
  private long now = 42;

  private WriteThrottle throttle(double factor) {
    return new WriteThrottle(
        1000,
        new WriteThrottle.Pause(
            factor,
            () -> now,
            nanos -> {
              pauses.add(nanos);
              now += nanos;
            }));
  }

  private void write(WriteThrottle throttle, int bytes, long nanos) {
    now += nanos;
    throttle.afterWrite(bytes);
  }

  @Test
  @DisplayName("a pause is a multiple of the time spent working since the last pause")
  void pauses() {
    var throttle = throttle(2);
    write(throttle, 999, 3 * MILLI);
    assertThat(pauses).isEmpty();

    write(throttle, 1, 2 * MILLI);
    assertThat(pauses).containsExactly(10 * MILLI);

    write(throttle, 1500, MILLI);
    assertThat(pauses)
        .as("the previous pause does not count as work")
        .containsExactly(10 * MILLI, 2 * MILLI);
  }

  @Test
  @DisplayName("no pause is longer than 100 ms, because a peer that stops waits for it")
  void bounded() {
    write(throttle(1), 1000, 60_000 * MILLI);
    assertThat(pauses).containsExactly(100 * MILLI);
  }

  @Test
  @DisplayName("a factor of 0 disables the pauses")
  void off() {
    write(throttle(0), 5000, MILLI);
    assertThat(pauses).isEmpty();
  }
}
