package io.pekkoraft.internal.ops.metrics;

import static io.pekkoraft.internal.ops.metrics.ProjectionGauges.lagSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ProjectionGaugesTest {
  @Test
  @DisplayName("the lag of a projection is 0 only if that of each instance is known to be 0")
  void lag() {
    assertThat(lagSeconds(List.of(Optional.of(0L), Optional.of(0L)))).isZero();
    assertThat(lagSeconds(List.of(Optional.of(0L), Optional.empty()))).isNaN();
    assertThat(lagSeconds(List.of())).isNaN();
    assertThat(lagSeconds(List.of(Optional.of(1500L), Optional.empty()))).isEqualTo(1.5);
  }
}
