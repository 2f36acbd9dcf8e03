package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertAll;

import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Checks that the edits of each {@link Mutant} still match the source code. This test finds
 * outdated mutants quickly because, unlike {@link MutantTest}, it neither compiles nor runs them.
 * Each higher module has a subclass with the same name, for its own mutants.
 */
public class MutantEditsTest {
  @Test
  @DisplayName("the edits of each mutant match the source")
  void editsMatch() {
    assertAll(mutants().map(mutant -> mutant::patched));
  }

  @Test
  @DisplayName("the unit tests that the mutants name exist in this module or a lower one")
  void unitTestsExist() {
    assertAll(
        mutants()
            .map(mutant -> mutant.scenario().body())
            .distinct()
            .filter(UnitTests.class::isInstance)
            .map(UnitTests.class::cast)
            .map(unitTests -> unitTests::tests));
  }

  private Stream<Mutant> mutants() {
    var mutants = Mutants.listsInModuleOf(getClass()).flatMap(Mutants::in).toList();
    assertThat(mutants).isNotEmpty();
    return mutants.stream();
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
