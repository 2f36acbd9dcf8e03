package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/** Mutants (deliberate mistakes) in the order over all groups. */
final class OrderMutants {
  private static final String PROMISE = "own: no write commits below a watermark";
  private static final String CAUSE = "own: an effect follows its cause";
  private static final String WATERMARK = "internal/store/writer/Watermark.java";

  private OrderMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "a watermark passes an uncommitted write",
            PROMISE,
            Story.SKEWED_CLOCKS,
            edit(WATERMARK, "uncommitted.getFirst()", "clock.now()")),
        mutant(
                "a deposed writer promises a watermark above its ceiling",
                PROMISE,
                Story.SKEWED_CLOCKS,
                edit(WATERMARK, "Math.min(kept, Math.max(lastCommitted, ceiling))", "kept"))
            .withFirstSeed(4),
        mutant(
            "the next writer begins below the ceiling of the watermarks",
            PROMISE,
            Story.WATERMARK,
            edit(
                WATERMARK,
                "clock.observe(Math.max(lastCommitted, ceiling));",
                "clock.observe(lastCommitted);")),
        mutant(
            "a watermark does not advance the clock",
            PROMISE,
            Story.WATERMARK,
            edit(WATERMARK, "clock.observe(promised);", "")),
        mutant(
            "the next writer does not wait for the ceiling of the watermarks",
            CAUSE,
            Story.WATERMARK,
            edit(WATERMARK, "clock.microsUntil(handover.ceiling())", "0")),
        mutant(
            "a current reader skips to the watermark before it knows its end",
            "own: a reader skips nothing",
            Story.READERS,
            edit("internal/store/reader/Cursor.java", "readTo < changedTo", "isBehind()")),
        mutant(
            "a reader takes a page although it has dropped the entries before it",
            "own: a reader skips nothing",
            Story.READERS,
            edit("internal/store/reader/Cursor.java", "readTo < request.after()", "false")),
        mutant(
            "messages do not carry the logical clock",
            CAUSE,
            Story.SKEWED_CLOCKS,
            edit("internal/core/transport/node/ClockedCalls.java", "node.clock().latest()", "0")));
  }
}
