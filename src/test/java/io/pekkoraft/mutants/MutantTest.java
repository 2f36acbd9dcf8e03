package io.pekkoraft.mutants;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.pekkoraft.FullTier;
import io.pekkoraft.TestOutput;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

/**
 * Checks that every mutant of a module is caught by its scenario. Each higher module has a subclass
 * with the same name. The module's {@code target/mutants.md} lists the scenario, the broken rule
 * and the seed of each mutant. {@link MutantSelection} decides which mutants run. {@code
 * -Dmutants.from=N} starts with seed N, and {@code -Dmutants.seeds=N} tries up to N seeds.
 */
@Tag("simulated")
@FullTier
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public class MutantTest {
  private static final Optional<Long> FIRST_SEED =
      Optional.ofNullable(Long.getLong("mutants.from"));
  private static final MutantSelection SELECTION = MutantSelection.of(System.getProperties());
  private static final Logger ROOT_LOGGER =
      (Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
  private static final Level ORIGINAL_LOG_LEVEL = ROOT_LOGGER.getLevel();
  private static final List<String> REPORT_ROWS = new ArrayList<>();

  /** The pairs of scenario and seed that have already been run with the unchanged source. */
  private static final Set<List<?>> UNCHANGED_RUNS = new HashSet<>();

  @BeforeAll
  static void turnLogOff() {
    ROOT_LOGGER.setLevel(Level.OFF); // Mutants log many errors.
  }

  @AfterAll
  void restoreLogAndWriteReport() throws IOException {
    ROOT_LOGGER.setLevel(ORIGINAL_LOG_LEVEL);
    var table = new ArrayList<String>();
    table.add("| mutant | breaks | scenario | reported as | seed | seconds |");
    table.add("|---|---|---|---|---|---|");
    table.addAll(REPORT_ROWS);
    REPORT_ROWS.clear();
    Files.write(SELECTION.reportFile(getClass()), table);
    table.forEach(System.out::println);
  }

  Stream<Mutant> mutants() {
    var selected = SELECTION.mutants(Mutants.listsInModuleOf(getClass()));
    var total = Mutants.listsInModuleOf(getClass()).flatMap(Mutants::in).count();
    TestOutput.showOnConsole(
        "MutantTest runs %d of the module's %d mutants. Repeat it with: %s"
            .formatted(selected.size(), total, SELECTION.command()));
    return selected.stream();
  }

  @ParameterizedTest(name = "{0}", allowZeroInvocations = true)
  @MethodSource("mutants")
  @DisplayName("a mutant is caught, and the unchanged source passes the same seed")
  void isCaught(Mutant mutant) {
    var startNanos = System.nanoTime();
    var runner = ScenarioRunner.mutated(mutant);
    var first = FIRST_SEED.orElse(mutant.firstSeed());
    var seeds = Integer.getInteger("mutants.seeds", mutant.scenario().seeds());
    var seed = first;
    var message = runner.run(seed);
    while (message == null && seed < first + seeds - 1) {
      message = runner.run(++seed);
    }
    assertThat(message)
        .as(
            "the failure of %s, which must catch \"%s\". To look for another seed, run: %s"
                + " -Dmutants.seeds=2000",
            mutant.scenario(), mutant, MutantSelection.commandFor(mutant))
        .startsWith("Seed " + seed + " failed: ");
    assertThat(message)
        .doesNotContain("the simulation is not deterministic", "A thread outside the simulation");
    assertThat(message)
        .as("a failure that the mutant has caused, rather than a class that exists in two loaders")
        .doesNotContain(MutantLoader.class.getName());
    var seconds = (System.nanoTime() - startNanos) / 1e9;
    REPORT_ROWS.add(row(mutant, summary(message), seed, seconds));
    if (UNCHANGED_RUNS.add(List.of(mutant.scenario(), seed))) {
      assertThat(ScenarioRunner.unchanged(mutant).run(seed))
          .as("the unchanged source, seed %s", seed)
          .isNull();
    }
  }

  /** Whether the filters match a mutant of this module or of a lower one. */
  protected static boolean hasMatchingMutant() {
    return SELECTION.matching(Mutants.lists()).findAny().isPresent();
  }

  private static String row(Mutant mutant, String summary, long seed, double seconds) {
    return String.format(
        Locale.ROOT,
        "| %s | %s | %s | %s | %d | %.2f |",
        mutant.name(),
        mutant.brokenRule(),
        mutant.scenario(),
        summary,
        seed,
        seconds);
  }

  private static String summary(String message) {
    var first = message.lines().findFirst().orElseThrow();
    return first.replaceFirst("Seed \\d+ failed: ", "").replaceFirst("^(.{90}).+", "$1...");
  }
}
