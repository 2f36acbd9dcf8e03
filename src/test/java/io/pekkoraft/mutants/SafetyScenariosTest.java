package io.pekkoraft.mutants;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.Seeds;
import io.pekkoraft.WithoutLogging;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the scenarios that no mutant names, because only some of their seeds reveal a mistake. */
@Tag("simulated")
@ExtendWith(WithoutLogging.class)
@FullTier
class SafetyScenariosTest {
  @ParameterizedTest
  @EnumSource(
      names = {
        "SHORT_TIMEOUTS",
        "FIGURE_8",
        "LATE_ACKNOWLEDGEMENT",
        "LEASE",
        "RENEWED_LEASE",
        "READS",
        "COMMANDS_WITHOUT_SESSION"
      })
  @DisplayName("the scenarios of elections, commitment, leases and retries pass with every seed")
  void passes(Scenario scenario) {
    for (var seed = 1; seed <= Seeds.count(4); seed++) {
      assertThat(scenario.apply(seed)).as("%s, seed %s", scenario, seed).isNull();
    }
  }
}
