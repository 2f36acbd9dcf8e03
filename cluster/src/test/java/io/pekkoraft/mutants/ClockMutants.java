package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in cluster time, which is
 * the wall-clock time that a majority of the nodes confirms.
 */
final class ClockMutants {
  private static final String TRUSTED = "own: a trusted reading is true";
  private static final String CLOCK = "ClusterClock";
  private static final String BASELINE = "ClockBaseline";

  private ClockMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "one clock is a majority",
            TRUSTED,
            ClusterScenario.CLOCK,
            edit(CLOCK, "2 * votes >", "9 * votes >")),
        mutant(
            "samples outlast a suspension",
            TRUSTED,
            ClusterScenario.CLOCK,
            edit(CLOCK, "samples.clear();", "")),
        mutant(
            "a jump needs no settling time",
            TRUSTED,
            ClusterScenario.CLOCK,
            edit(BASELINE, "time >= it.trustedSince()", "true")),
        mutant(
            "a restarted node adopts the cluster time instead of the others' baseline",
            TRUSTED,
            ClusterScenario.CLOCK,
            edit(BASELINE, "current = oldestFirst.stream().findFirst();", "")),
        mutant(
            "a young baseline convinces a node that has watched longer",
            TRUSTED,
            ClusterScenario.CLOCK,
            edit(BASELINE, "Math.min(own.age(now), SETTLING_MICROS)", "0")),
        mutant(
            "a return to the previous baseline revokes nothing",
            TRUSTED,
            ClusterScenario.CLOCK,
            edit(BASELINE, "revoke(old);", "")));
  }
}
