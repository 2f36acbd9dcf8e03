package io.pekkoraft.mutants;

import java.util.function.LongConsumer;
import java.util.function.LongFunction;

/**
 * A test scenario: the events and faults of a simulated cluster, or a class of {@link UnitTests}.
 * Each module lists its scenarios in an enum, such as {@link Scenario}.
 *
 * <p>Each mutant has a class loader that may define its own copy of the enum. {@link
 * ScenarioRunner} therefore calls a scenario through {@link LongFunction}, which all class loaders
 * share.
 */
interface SeededScenario extends LongFunction<String> {
  /** The number of seeds within which this scenario must catch a mutant. */
  int seeds();

  /** The code that runs one seed, and throws an {@link AssertionError} if a rule is violated. */
  LongConsumer body();

  /** Runs one seed. Returns the message of the violated rule, or null if the scenario passes. */
  @Override
  default String apply(long seed) {
    try {
      body().accept(seed);
      return null;
    } catch (AssertionError failure) {
      return failure.getMessage();
    }
  }
}
