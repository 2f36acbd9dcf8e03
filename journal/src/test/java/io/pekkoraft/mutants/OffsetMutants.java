package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s in the event offsets and the searches by time, which rely on cluster
 * time.
 */
final class OffsetMutants {
  private static final String OFFSETS = "own: a wrong clock does not move the offsets";
  private static final String SEARCH = "own: a query from a time is right";
  private static final String MARKS = "TimeSearch";

  private OffsetMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "offsets follow a jump",
            OFFSETS,
            JournalScenario.TIME,
            edit("Watermark", "time.baselineMicros()", "time.micros()")),
        mutant(
            "a writer does not wait for the clocks of other nodes",
            OFFSETS,
            JournalScenario.TIME,
            edit("WriterActor", "clock.time().isInitialized()", "true")),
        mutant(
            "offsets that are ahead stand still",
            "own: an effect follows its cause",
            JournalScenario.TIME,
            edit("HybridClock", "ahead < 0", "true")),
        mutant(
            "a search takes offsets for times",
            SEARCH,
            JournalScenario.TIME,
            edit(MARKS, "request.micros() + bias - 1", "request.micros() - 1")),
        mutant(
            "a search believes a time in the future",
            SEARCH,
            JournalScenario.TIME,
            edit(MARKS, "micros > request.presentMicros() + FUTURE_MICROS", "false")));
  }
}
