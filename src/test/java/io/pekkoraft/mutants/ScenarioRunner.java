package io.pekkoraft.mutants;

import io.pekkoraft.testkit.NodeConfig;
import io.pekkoraft.testkit.Watchdog;
import java.util.function.LongFunction;
import org.junit.platform.commons.support.ReflectionSupport;

/** Runs the scenario of one {@link Mutant}, against the mutated or the unchanged classes. */
final class ScenarioRunner {
  private final Mutant mutant;
  private final ClassLoader loader;
  private final LongFunction<String> scenario;

  private ScenarioRunner(Mutant mutant, ClassLoader loader) {
    this.mutant = mutant;
    this.loader = loader;
    var constant =
        ReflectionSupport.tryToLoadClass(mutant.scenario().getClass().getName(), loader)
            .andThenTry(type -> type.getDeclaredField(mutant.scenario().toString()))
            .andThen(field -> ReflectionSupport.tryToReadFieldValue(field, null))
            .getOrThrow(IllegalStateException::new);
    @SuppressWarnings("unchecked") // Every loader defines the enum with this type.
    var function = (LongFunction<String>) constant;
    scenario = function;
  }

  static ScenarioRunner mutated(Mutant mutant) {
    return new ScenarioRunner(mutant, new MutantLoader(mutant));
  }

  static ScenarioRunner unchanged(Mutant mutant) {
    return new ScenarioRunner(mutant, ScenarioRunner.class.getClassLoader());
  }

  /**
   * Runs the scenario with this seed. Returns the message of the violated rule, or null if the
   * scenario passes.
   */
  String run(long seed) {
    var thread = Thread.currentThread();
    var previousLoader = thread.getContextClassLoader();
    // Pekko uses the context class loader for the classes that its configuration names.
    thread.setContextClassLoader(loader);
    try {
      var subject =
          "The scenario %s with the seed %d %s the mutant \"%s\". Repeat it with: %s"
              .formatted(
                  mutant.scenario(),
                  seed,
                  loader instanceof MutantLoader ? "and" : "and without",
                  mutant,
                  MutantSelection.commandFor(mutant) + " -Dmutants.from=" + seed);
      // Without the handler actors, a seed has fewer steps and survives changes to those actors. A
      // scenario that is about them binds the value again.
      return ScopedValue.where(NodeConfig.HANDLERS_IN_PLACE, true)
          .call(() -> Watchdog.runSeed(subject, () -> scenario.apply(seed)));
    } finally {
      thread.setContextClassLoader(previousLoader);
    }
  }
}
