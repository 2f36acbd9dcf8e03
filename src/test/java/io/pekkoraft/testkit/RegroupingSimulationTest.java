package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.Seeds;
import io.pekkoraft.WithoutLogging;
import io.pekkoraft.testkit.RegroupingChaos.Fault;
import io.pekkoraft.testkit.RegroupingChaos.Target;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Changes the number of groups in the simulator. {@code -Dsim.regrouping-hours=20} runs random
 * faults for that virtual time, from the seed {@code -Dsim.regrouping-seed}.
 */
@Tag("simulated")
@ExtendWith(WithoutLogging.class)
class RegroupingSimulationTest {
  private static final long FIRST_SEED = Long.getLong("sim.regrouping-seed", 1);
  private static final int REGROUPINGS_PER_SEED = 20;
  private static final int MAX_FAILURES = 5;

  private static void withSeeds(LongConsumer story) {
    LongStream.range(FIRST_SEED, FIRST_SEED + Seeds.count(1)).forEach(story);
  }

  @Test
  @DisplayName("without faults, groups split and merge, and no request fails or waits for 1 s")
  void withoutFaults() {
    withSeeds(RegroupingStories::withoutFaults);
  }

  @Test
  @FullTier
  @DisplayName("a cancellation during the seal fails no request, and the next regrouping ends")
  void cancelledAtSeal() {
    withSeeds(RegroupingStories::cancelledAtSeal);
  }

  @Test
  @FullTier
  @DisplayName("with a fault at each step, of the regrouper, the leaders and all, nothing is lost")
  void faultsAtEachStep() {
    var coverage = new Coverage();
    withSeeds(seed -> RegroupingChaos.run(seed, 5, coverage));
    assertThat(coverage.of(Coverage.Kind.FAULT).keySet())
        .containsAll(RegroupingChaos.hits(Target.values()));
  }

  @Test
  @FullTier
  @DisplayName("the store spreads over added nodes by itself, and merges when they are drained")
  void growsAndShrinks() {
    assertThat(GrowthStory.run(FIRST_SEED, 6)).containsExactly(2, 1);
  }

  @Test
  @EnabledIfSystemProperty(named = "sim.regrouping-growth", matches = "true")
  @Timeout(value = 1, unit = TimeUnit.HOURS)
  @DisplayName("a cluster grows from 3 to 50 nodes and back, and its groups follow")
  void growsToFifty() {
    assertThat(GrowthStory.run(FIRST_SEED, 12, 50, 6)).containsExactly(4, 50, 2, 1);
  }

  @Test
  @EnabledIfSystemProperty(named = "sim.regrouping-hours", matches = "[\\d.]+")
  @Timeout(value = 1, unit = TimeUnit.DAYS)
  @DisplayName("under random faults at each step, groups split and merge, and nothing is lost")
  void longRun() {
    var goalSeconds = 3600 * Double.parseDouble(System.getProperty("sim.regrouping-hours"));
    var seeds = new AtomicLong(FIRST_SEED);
    var seconds = new AtomicLong();
    var failures = new ConcurrentLinkedQueue<AssertionError>();
    var coverage = new Coverage();
    // Each core takes the next seed. They share one JVM, because compiling costs much of the time.
    IntStream.range(0, Runtime.getRuntime().availableProcessors())
        .parallel()
        .forEach(
            core -> {
              while (seconds.get() < goalSeconds && failures.size() < MAX_FAILURES) {
                runSeed(seeds.getAndIncrement(), seconds, coverage).ifPresent(failures::add);
              }
            });
    assertThat(failures).isEmpty();
    System.out.println(coverage);
    if (goalSeconds >= 3600) {
      assertThat(coverage.of(Coverage.Kind.FAULT).keySet())
          .containsAll(RegroupingChaos.hits(Target.values()))
          .containsAll(RegroupingChaos.hits(Fault.values()));
    }
  }

  private static Optional<AssertionError> runSeed(long seed, AtomicLong seconds, Coverage all) {
    var own = new Coverage();
    try {
      var time = RegroupingChaos.run(seed, REGROUPINGS_PER_SEED, own).time();
      var minutes = seconds.addAndGet(time.toSeconds()) / 60;
      System.out.printf("Seed %d passed: %d virtual minutes so far%n", seed, minutes);
    } catch (AssertionError failure) {
      System.out.println(failure.getMessage());
      return Optional.of(failure);
    }
    synchronized (all) {
      all.add(own);
    }
    return Optional.empty();
  }
}
