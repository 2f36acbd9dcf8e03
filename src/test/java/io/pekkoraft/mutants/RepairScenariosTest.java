package io.pekkoraft.mutants;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.Seeds;
import io.pekkoraft.WithoutLogging;
import java.util.EnumSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("simulated")
@ExtendWith(WithoutLogging.class)
@FullTier
class RepairScenariosTest {
  private static final int SEEDS = Seeds.count(6);

  static Stream<Scenario> scenarios() {
    return EnumSet.range(Scenario.LOST_END, Scenario.LOST_SNAPSHOTS).stream();
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  @DisplayName("each repair scenario passes with every seed")
  void passes(Scenario scenario) {
    for (var seed = 1; seed <= SEEDS; seed++) {
      assertThat(scenario.apply(seed)).as("%s, seed %s", scenario, seed).isNull();
    }
  }
}
