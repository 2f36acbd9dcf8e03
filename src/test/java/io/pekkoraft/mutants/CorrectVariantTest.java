package io.pekkoraft.mutants;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.WithoutLogging;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Checks that a scenario does not fail merely because a {@link MutantLoader} runs it. */
@Tag("simulated")
@ExtendWith(WithoutLogging.class)
@FullTier
class CorrectVariantTest {
  @Test
  @DisplayName(
      "an edit that makes the leader slower but keeps it correct does not fail its scenario")
  void correctVariantIsNotCaught() {
    var runner = ScenarioRunner.mutated(Mutants.SLOWER_LEADER);
    var first = Long.getLong("mutants.from", 1);
    for (long seed = first; seed < first + 5; seed++) {
      assertThat(runner.run(seed)).as("seed %s", seed).isNull();
    }
  }
}
