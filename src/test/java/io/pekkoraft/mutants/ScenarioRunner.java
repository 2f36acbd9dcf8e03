package io.pekkoraft.mutants;

import io.pekkoraft.testkit.Watchdog;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongFunction;

/** Runs scenarios against the mutated classes of one {@link Mutant}. */
final class ScenarioRunner {
  private final Mutant mutant;
  private final MutantLoader loader;
  private final Map<String, LongFunction<String>> scenarios = new TreeMap<>();

  ScenarioRunner(Mutant mutant) {
    this.mutant = mutant;
    loader = new MutantLoader(mutant);
    try {
      for (var scenario : loader.loadClass(Scenario.class.getName()).getEnumConstants()) {
        @SuppressWarnings("unchecked") // Every loader defines Scenario with this type.
        var function = (LongFunction<String>) scenario;
        scenarios.put(((Enum<?>) scenario).name(), function);
      }
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(e);
    }
  }

  /**
   * Runs the scenario with this seed. Returns the message of the violated rule, or null if the
   * scenario passes.
   */
  String run(Scenario scenario, long seed) {
    var thread = Thread.currentThread();
    var previousLoader = thread.getContextClassLoader();
    // Pekko uses the context class loader for the classes that its configuration names.
    thread.setContextClassLoader(loader);
    try {
      var subject =
          "The scenario %s with the seed %d and the mutant \"%s\". Repeat it with: %s"
              .formatted(
                  scenario,
                  seed,
                  mutant,
                  MutantSelection.commandFor(mutant) + " -Dmutants.from=" + seed);
      return Watchdog.runSeed(subject, () -> scenarios.get(scenario.name()).apply(seed));
    } finally {
      thread.setContextClassLoader(previousLoader);
    }
  }
}
