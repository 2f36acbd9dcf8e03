package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/** Mutants (deliberate mistakes) in the rules about time. */
final class ClockMutants {
  private static final String CERTAIN = "own: a certain reading is true";
  private static final String OFFSETS = "own: a wrong clock does not move the offsets";
  private static final String SEARCH = "own: a query from a time is right";
  private static final String CLOCK = "internal/common/clock/ClusterClock.java";
  private static final String LINE = "internal/common/clock/ClockBaseline.java";
  private static final String MARKS = "internal/eventstore/schema/TimeSearch.java";

  private ClockMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "one clock is a majority",
            CERTAIN,
            Story.CLOCK,
            edit(CLOCK, "2 * votes >", "9 * votes >")),
        mutant(
            "samples outlast a suspension",
            CERTAIN,
            Story.CLOCK,
            edit(CLOCK, "samples.clear();", "")),
        mutant(
            "a jump needs no probation",
            CERTAIN,
            Story.CLOCK,
            edit(LINE, "time >= it.certainSince()", "true")),
        mutant(
            "a restarted node adopts the agreed time instead of the others' line",
            CERTAIN,
            Story.CLOCK,
            edit(LINE, "line = known.stream().findFirst();", "")),
        mutant(
            "a young line convinces a node that has watched longer",
            CERTAIN,
            Story.CLOCK,
            edit(LINE, "Math.min(own.age(now), SETTLING_TIME)", "0")),
        mutant(
            "a return to the previous line refutes nothing",
            CERTAIN,
            Story.CLOCK,
            edit(LINE, "add(new Refutation(number, stretch));", "")),
        mutant(
            "offsets follow a jump",
            OFFSETS,
            Story.TIME,
            edit(
                "internal/eventstore/writer/Watermark.java",
                "time.baselineMicros()",
                "time.micros()")),
        mutant(
            "a writer does not wait for the clocks of other nodes",
            OFFSETS,
            Story.TIME,
            edit(
                "internal/eventstore/writer/WriterActor.java",
                "clock.time().isInitialized()",
                "true")),
        mutant(
            "offsets that are ahead stand still",
            "own: an effect follows its cause",
            Story.TIME,
            edit("internal/eventstore/writer/HybridClock.java", "ahead < 0", "true")),
        mutant(
            "a search takes offsets for times",
            SEARCH,
            Story.TIME,
            edit(MARKS, "request.micros() + lead - 1", "request.micros() - 1")),
        mutant(
            "a search believes a time in the future",
            SEARCH,
            Story.TIME,
            edit(MARKS, "micros > request.presentMicros() + FUTURE_MICROS", "false")));
  }
}
