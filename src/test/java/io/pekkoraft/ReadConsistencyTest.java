package io.pekkoraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.ReadConsistency.Stale;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ReadConsistencyTest {
  @Test
  @DisplayName("the maximum staleness of a stale read is from 0 to 36500 days")
  void maxStalenessRange() {
    assertThatThrownBy(() -> ReadConsistency.stale(Duration.ofMillis(-1)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageEndingWith("but was -1ms.");
    assertThatThrownBy(() -> ReadConsistency.stale(Duration.ofSeconds(Long.MAX_VALUE)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("longer than 36500 days, but was PT2562047788015215H30M7S.");
    var longest = (Stale) ReadConsistency.stale(Duration.ofDays(36_500));
    // The limit ensures that the staleness in nanoseconds fits into a long.
    assertThat(longest.maxStaleness().toNanos()).isPositive();
  }
}
