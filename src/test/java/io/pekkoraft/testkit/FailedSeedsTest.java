package io.pekkoraft.testkit;

import io.pekkoraft.FullTier;
import io.pekkoraft.WithoutLogging;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

/** Runs each seed that has ever failed. Add those that a {@link SeedSearch} finds to the file. */
@Tag("simulated")
@FullTier
@ExtendWith(WithoutLogging.class)
class FailedSeedsTest {
  @ParameterizedTest(name = "{0} {1}")
  @CsvFileSource(resources = "/failed-seeds.csv")
  @DisplayName("a seed that has once failed passes")
  void passes(RandomSimulation simulation, long seed) {
    simulation.run(seed);
  }
}
