package io.pekkoraft.mutants;

import io.pekkoraft.testkit.Watchdog;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongFunction;

/** Runs stories against the mutated classes of one {@link Mutant}. */
final class StoryRunner {
  private final Mutant mutant;
  private final MutantLoader loader;
  private final Map<String, LongFunction<String>> stories = new TreeMap<>();

  StoryRunner(Mutant mutant) {
    this.mutant = mutant;
    loader = new MutantLoader(mutant);
    try {
      for (var story : loader.loadClass(Story.class.getName()).getEnumConstants()) {
        @SuppressWarnings("unchecked") // Every loader defines Story with this type.
        var function = (LongFunction<String>) story;
        stories.put(((Enum<?>) story).name(), function);
      }
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(e);
    }
  }

  /**
   * Runs the story with this seed. Returns the message of the violated rule, or null if the story
   * passes.
   */
  String run(Story story, long seed) {
    var thread = Thread.currentThread();
    var previousLoader = thread.getContextClassLoader();
    // Pekko uses the context class loader for the classes that its configuration names.
    thread.setContextClassLoader(loader);
    try {
      var subject =
          "The story %s with the seed %d and the mutant \"%s\". Repeat it with: %s"
              .formatted(
                  story,
                  seed,
                  mutant,
                  MutantSelection.commandFor(mutant) + " -Dmutants.from=" + seed);
      return Watchdog.runSeed(subject, () -> stories.get(story.name()).apply(seed));
    } finally {
      thread.setContextClassLoader(previousLoader);
    }
  }
}
