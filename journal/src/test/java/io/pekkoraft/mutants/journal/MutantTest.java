package io.pekkoraft.mutants.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the journal module's mutants. */
@Tag("simulated")
@FullTier
class MutantTest extends io.pekkoraft.mutants.MutantTest {
  /** Only this module sees all mutants, so only this module can detect a mistyped filter. */
  @Test
  @DisplayName("the filters match at least one mutant")
  void filtersMatch() {
    assertThat(hasMatchingMutant())
        .withFailMessage("No mutant matches -Dmutants.named, -Dmutants.file and -Dmutants.class.")
        .isTrue();
  }
}
