package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.Seeds;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs {@link ArchiveSimulation} with several seeds; use {@code -Dsim.seeds=N} to run more. Every
 * third seed simulates one node, and the other seeds simulate three nodes. Odd seeds use one event
 * group, and even seeds use three.
 */
@Tag("simulated")
@FullTier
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
