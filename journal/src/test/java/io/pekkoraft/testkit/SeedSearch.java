package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.WithoutLogging;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Searches for bugs by running each {@link RandomSimulation} with new seeds for a given time. Start
 * a search with {@code mvn -Psearch -Dsim.minutes=60}. The other system properties are described in
 * docs/internals/simulation.md.
 */
@ExtendWith(WithoutLogging.class)
class SeedSearch {
  private static final int MAX_FAILURES = 10;
  private static final Duration REPORT_INTERVAL = Duration.ofMinutes(1);

  private final Map<RandomSimulation, Share> shares = new EnumMap<>(RandomSimulation.class);
  private final List<String> failures = new ArrayList<>();

  /** What one simulation has had of the search. */
  private static final class Share {
    long seeds;
    long nanos;

    @Override
    public String toString() {
      return Long.toString(seeds);
    }
  }

  @Test
  @DisplayName("no simulation fails with new seeds")
  void search() {
    var only = System.getProperty("sim.only", ".*");
    Stream.of(RandomSimulation.values())
        .filter(it -> it.name().matches(only))
        .forEach(it -> shares.put(it, new Share()));
    assertThat(shares)
        .withFailMessage(
            "-Dsim.only=%s matches none of %s.", only, List.of(RandomSimulation.values()))
        .isNotEmpty();
    var seed = System.getProperty("sim.seed");
    if (seed != null) {
      shares.keySet().forEach(simulation -> simulation.run(Long.parseLong(seed)));
    } else {
      var minutes = Double.parseDouble(System.getProperty("sim.minutes", "10"));
      assertThat(minutes).as("-Dsim.minutes").isPositive();
      search(
          Long.getLong("sim.from", new SecureRandom().nextLong(1L << 40)),
          Duration.ofMillis((long) (minutes * 60_000)));
    }
  }

  private void search(long firstSeed, Duration duration) {
    System.out.printf("Searching for %d s, from the seed %d.%n", duration.toSeconds(), firstSeed);
    var start = System.nanoTime();
    var reported = start;
    while (System.nanoTime() - start < duration.toNanos() && failures.size() < MAX_FAILURES) {
      runNext(firstSeed);
      if (System.nanoTime() - reported > REPORT_INTERVAL.toNanos()) {
        reported = System.nanoTime();
        report(start);
      }
    }
    report(start);
    assertThat(failures).withFailMessage("%s", String.join("\n", failures)).isEmpty();
  }

  /** Runs the simulation that is furthest behind its share of the time. */
  private void runNext(long firstSeed) {
    var simulation =
        Collections.min(
            shares.keySet(), Comparator.comparingLong(it -> shares.get(it).nanos / it.weight));
    var share = shares.get(simulation);
    var start = System.nanoTime();
    try {
      simulation.run(firstSeed + share.seeds++);
    } catch (AssertionError failure) {
      failure.printStackTrace(System.out);
      failures.add(failure.getMessage());
    }
    share.nanos += System.nanoTime() - start;
  }

  private void report(long startNanos) {
    System.out.printf(
        "After %d s: %d failures in %d seeds %s%n",
        Duration.ofNanos(System.nanoTime() - startNanos).toSeconds(),
        failures.size(),
        shares.values().stream().mapToLong(share -> share.seeds).sum(),
        shares);
  }
}
