package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in cluster time, which is
 * the wall-clock time that a majority of the nodes confirms. The list also covers the event offsets
 * and the searches by time that rely on cluster time.
 */
final class ClockMutants {
  private static final String TRUSTED = "own: a trusted reading is true";
  private static final String OFFSETS = "own: a wrong clock does not move the offsets";
  private static final String SEARCH = "own: a query from a time is right";
  private static final String CLOCK = "ClusterClock";
  private static final String BASELINE = "ClockBaseline";
  private static final String MARKS = "TimeSearch";

  private ClockMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "one clock is a majority",
            TRUSTED,
            Scenario.CLOCK,
            edit(CLOCK, "2 * votes >", "9 * votes >")),
        mutant(
            "samples outlast a suspension",
            TRUSTED,
            Scenario.CLOCK,
            edit(CLOCK, "samples.clear();", "")),
        mutant(
            "a jump needs no settling time",
            TRUSTED,
            Scenario.CLOCK,
            edit(BASELINE, "time >= it.trustedSince()", "true")),
        mutant(
            "a restarted node adopts the cluster time instead of the others' baseline",
            TRUSTED,
            Scenario.CLOCK,
            edit(BASELINE, "current = oldestFirst.stream().findFirst();", "")),
        mutant(
            "a young baseline convinces a node that has watched longer",
            TRUSTED,
            Scenario.CLOCK,
            edit(BASELINE, "Math.min(own.age(now), SETTLING_MICROS)", "0")),
        mutant(
            "a return to the previous baseline revokes nothing",
            TRUSTED,
            Scenario.CLOCK,
            edit(BASELINE, "revoke(old);", "")),
        mutant(
            "offsets follow a jump",
            OFFSETS,
            Scenario.TIME,
            edit("Watermark", "time.baselineMicros()", "time.micros()")),
        mutant(
            "a writer does not wait for the clocks of other nodes",
            OFFSETS,
            Scenario.TIME,
            edit("WriterActor", "clock.time().isInitialized()", "true")),
        mutant(
            "offsets that are ahead stand still",
            "own: an effect follows its cause",
            Scenario.TIME,
            edit("HybridClock", "ahead < 0", "true")),
        mutant(
            "a search takes offsets for times",
            SEARCH,
            Scenario.TIME,
            edit(MARKS, "request.micros() + bias - 1", "request.micros() - 1")),
        mutant(
            "a search believes a time in the future",
            SEARCH,
            Scenario.TIME,
            edit(MARKS, "micros > request.presentMicros() + FUTURE_MICROS", "false")));
  }
}
