package io.pekkoraft.model;

import io.pekkoraft.FullTier;
import java.nio.file.Path;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs a random sequence of faults and operator actions on real nodes, and compares the cluster
 * with a {@link Model} of the expected data after each step. {@code -Dmodel.seed} sets the first
 * seed, {@code -Dmodel.seeds} the number of seeds, {@code -Dmodel.rounds} the length of each run,
 * and {@code -Dmodel.nodes} the size of the cluster. The same seed reproduces the steps, but not
 * the timing of the threads.
 */
@FullTier
class ClusterModelTest {
  private static final long DEFAULT_SEED = 12;

  private static final int ROUNDS = Integer.getInteger("model.rounds", 1);

  static LongStream seeds() {
    long first = Long.getLong("model.seed", DEFAULT_SEED);
    return LongStream.range(first, first + Long.getLong("model.seeds", 1));
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  @DisplayName(
      "entities, queries, views and files agree with the model after each fault and operation")
  void agreesWithModel(long seed, @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) {
    var begun = new ArrayList<String>();
    try (var run = new Run(directory, seed)) {
      for (var step : Plan.of(seed, ROUNDS)) {
        var line = "%tT step %d: %s".formatted(LocalTime.now(), begun.size() + 1, step);
        System.out.println(line);
        begun.add(line);
        run.execute(step);
      }
    } catch (Exception | AssertionError e) {
      throw new AssertionError(
          """
          Seed %d has failed in the last of these steps:
          %s
          The files of the nodes are in %s. To repeat the steps:
          mvn test -Dtest=ClusterModelTest -Dmodel.seed=%d -Dmodel.rounds=%d -Dmodel.nodes=%d
          """
              .formatted(seed, String.join("\n", begun), directory, seed, ROUNDS, Nodes.COUNT),
          e);
    }
  }
}
