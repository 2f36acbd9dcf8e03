package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.FullTier;
import io.pekkoraft.Seeds;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs {@link ErasureSimulation}; use {@code -Dsim.seeds=N} to run more seeds. */
@Tag("simulated")
@FullTier
class ErasureSimulationTest {
  static IntStream seeds() {
    return IntStream.rangeClosed(1, Seeds.count(8));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @DisplayName("no restore returns data from before a recorded erasure, and later writes survive")
  void restores(int seed) {
    ErasureSimulation.run(seed);
  }
}
