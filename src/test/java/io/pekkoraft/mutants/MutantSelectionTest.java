package io.pekkoraft.mutants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Properties;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class MutantSelectionTest {
  private static MutantSelection select(String property, String value, String commitHash) {
    var properties = new Properties();
    properties.setProperty(property, value);
    return MutantSelection.of(properties, () -> commitHash);
  }

  private static List<String> names(Stream<Mutant> mutants) {
    return mutants.map(Mutant::name).toList();
  }

  @Test
  @DisplayName("in CI, eight commits with different hashes together run each mutant once")
  void rotation() {
    var run =
        IntStream.range(0, 8)
            .mapToObj(digit -> select("tests.short", "true", "abc" + digit))
            .flatMap(selection -> selection.mutants(Mutants.lists()).stream());

    assertThat(names(run)).containsExactlyInAnyOrderElementsOf(names(Mutants.all()));
  }

  @Test
  @DisplayName(
      "the few mutants of a scenario are in one share, which runs the unchanged source once")
  void keepsScenarioTogether() {
    var sharesOfScenario =
        IntStream.rangeClosed(1, 8)
            .mapToObj(number -> select("mutants.share", number + "/8", "").mutants(Mutants.lists()))
            .filter(share ->
                share.stream().anyMatch(mutant -> mutant.scenario() == Scenario.NO_MAJORITY));

    assertThat(Mutants.all().filter(mutant -> mutant.scenario() == Scenario.NO_MAJORITY))
        .hasSizeGreaterThan(1);
    assertThat(sharesOfScenario).hasSize(1);
  }

  @Test
  @DisplayName("the command that CI prints selects the same share on any commit")
  void repeatsShare() {
    var inCi = select("tests.short", "true", "abca");

    assertThat(inCi.command()).isEqualTo("mvn test -Dtest=MutantTest -Dmutants.share=3/8");
    assertThat(select("mutants.share", "3/8", "0")).isEqualTo(inCi);
  }

  @Test
  @DisplayName(
      "mutants can be selected by the class that lists them, and by the file that they edit")
  void filters() {
    assertThat(names(select("mutants.class", "ReadMutants", "").mutants(Mutants.lists()).stream()))
        .containsExactlyInAnyOrderElementsOf(names(ReadMutants.all()));
    assertThat(select("mutants.file", "/Follower.java", "").mutants(Mutants.lists()))
        .isNotEmpty()
        .allMatch(
            mutant -> mutant.edits().stream().anyMatch(edit -> edit.type().equals("Follower")));
  }

  @Test
  @DisplayName("a share that does not exist is rejected")
  void invalidShare() {
    assertThatThrownBy(() -> select("mutants.share", "0/8", "")).hasMessageContaining("no share 0");
  }
}
