package io.pekkoraft.internal.ops.erasure;

import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.common.clock.TestClocks;
import io.pekkoraft.internal.store.replica.PendingErasure;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DeletionAgeTest {
  private final ErasureSchedule schedule = new ErasureSchedule(ofMinutes(100));
  private final TestClocks world = new TestClocks(Duration.ZERO);
  private final TestClocks.Machine machine = world.machines.get(0);
  private PendingErasure pending = new PendingErasure(world.now(), world.now(), false);
  private Optional<DeletionAge> age = Optional.empty();

  private Instant monotonic() {
    return Instant.EPOCH.plusNanos(machine.clock.nanoTime());
  }

  private boolean isDueAfter(int minutes) {
    world.run(ofMinutes(minutes));
    age = Optional.of(DeletionAge.of(pending, age, schedule, machine.clock.now(), monotonic()));
    return schedule.isDue(age.get().earliestDeletedAt(), false, false, monotonic());
  }

  private Duration overdue() {
    return schedule.overdue(age.orElseThrow().deletedAt(), monotonic());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 20})
  @DisplayName("a deletion is due at half time, also if the clock is set back meanwhile")
  void setBack(int minutes) {
    assertThat(isDueAfter(30)).isFalse();
    machine.skew = ofMinutes(-minutes);

    assertThat(isDueAfter(19)).isFalse();
    assertThat(isDueAfter(2)).isTrue();
  }

  @Test
  @DisplayName("a mark in the future is due within minutes, also beside a right one")
  void future() {
    pending = new PendingErasure(world.now(), world.now().plus(Duration.ofDays(1)), false);

    assertThat(isDueAfter(0)).isFalse();
    assertThat(isDueAfter(6)).isTrue();
    assertThat(overdue()).isZero();
  }

  @Test
  @DisplayName("a jump forward makes a deletion due at once, but not overdue")
  void forward() {
    isDueAfter(1);
    machine.skew = Duration.ofDays(365);

    assertThat(isDueAfter(0)).isTrue();
    assertThat(isDueAfter(20)).isTrue();
    assertThat(overdue()).isZero();
    isDueAfter(82);
    assertThat(overdue()).hasMinutes(3);
  }
}
