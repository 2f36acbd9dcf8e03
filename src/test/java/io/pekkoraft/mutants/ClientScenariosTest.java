package io.pekkoraft.mutants;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Seeds;
import io.pekkoraft.WithoutLogging;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("simulated")
@ExtendWith(WithoutLogging.class)
class ClientScenariosTest {
  /** The seed decides whether the leader or a follower is cut off. */
  private static final int SEEDS = Math.max(2, Seeds.count(6));

  @ParameterizedTest
  @EnumSource(names = {"PIPELINED_COMMANDS", "READS_WITHOUT_LEADER"})
  @DisplayName(
      "the scenarios of ordered commands and of reads without a leader pass with every seed")
  void passes(Scenario scenario) {
    for (var seed = 1; seed <= SEEDS; seed++) {
      assertThat(scenario.apply(seed)).as("%s, seed %s", scenario, seed).isNull();
    }
  }
}
