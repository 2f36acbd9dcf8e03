package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertAll;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Checks that the edits of each {@link Mutant} still match the source code. This test finds
 * outdated mutants quickly because, unlike {@link MutantTest}, it neither compiles nor runs them.
 */
class MutantEditsTest {
  @Test
  @DisplayName("the edits of each mutant match the source")
  void editsMatch() {
    assertAll(Mutants.all().map(mutant -> mutant::patched));
  }

  @Test
  @DisplayName("a mutant whose edits no longer match the source is reported")
  void reportsOutdatedMutant() {
    var outdated = mutant("outdated", "", Scenario.CHAOS, edit("Follower", "no such code", ""));
    assertThatThrownBy(outdated::patched)
        .hasMessageContaining("\"outdated\" no longer matches")
        .hasStackTraceContaining("Follower has this code 0 times");
  }
}
