package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.Seeds;
import io.pekkoraft.Slow;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * {@code -Dsim.seeds=N} runs more seeds. Every third has one node, and the others three. Odd seeds
 * begin with one group, and even ones with three.
 */
@Tag("simulated")
@FullTier
@Slow
class ArchiveSimulationTest {
  static IntStream seeds() {
    return IntStream.rangeClosed(1, Seeds.count(3));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @DisplayName(
      "for 10 hours of faults, each instant that is offered restores the writes before it, and none"
          + " after it, until its retention has passed")
  void tenHours(int seed) {
    var counts = ArchiveSimulation.run(seed, seed % 2 == 0 ? 3 : 1, Duration.ofHours(10));

    System.out.println("Seed " + seed + ": " + counts);
    assertThat(counts)
        .containsKeys(
            "jump of one clock",
            "jump of all clocks",
            "store away",
            "store emptied",
            "short or late listings",
            "late upload",
            "election",
            "crash");
  }
}
