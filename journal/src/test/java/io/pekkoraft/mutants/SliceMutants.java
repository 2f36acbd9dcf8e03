package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in the handover of slices
 * from one instance of a projection to another, for example after the number of instances has
 * changed.
 */
final class SliceMutants {
  private static final String ONCE = "own: each slice continues where its former owner has stopped";
  private static final String PROGRESS = "own: instances do not fight over slices";
  private static final String HANDOVER = "SliceHandover";
  private static final String POSITIONS = "SourcePositions";
  private static final String OWN_SLICES = "OwnSlices";

  private SliceMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "slices: an instance takes slices over without their offset",
            ONCE,
            JournalScenario.SLICE_HANDOVER,
            edit(HANDOVER, "part.atLeast(processedTo)", "part")),
        mutant(
            "slices: a new owner begins at its highest share",
            ONCE,
            JournalScenario.SLICE_HANDOVER,
            edit(HANDOVER, "mapToLong(Share::after).min()", "mapToLong(Share::after).max()")),
        mutant(
            "slices: a former owner may still commit",
            ONCE,
            JournalScenario.SLICE_HANDOVER,
            edit(
                HANDOVER,
                "state = fenced(next, state.offsetOf(other.key()).value());",
                "state = state.with(next);")),
        mutant(
            "slices: a former owner keeps the slices that it has handed over",
            ONCE,
            JournalScenario.SLICE_HANDOVER,
            edit(HANDOVER, "kept.addAll(share.without(wanted));", "kept.add(share);")),
        mutant(
            "slices: a key that gets other slices keeps its offset",
            ONCE,
            JournalScenario.SLICE_HANDOVER,
            edit(HANDOVER, "taken.isEmpty() && !hasOtherSlices()", "taken.isEmpty()")),
        mutant(
            "slices: slices that nobody has read begin at the offset of others",
            ONCE,
            JournalScenario.SLICE_HANDOVER,
            edit(HANDOVER, "hasRead(it.feed()) ? it :", "false ? it :")),
        mutant(
            "slices: an instance takes the slices of an owner that answers",
            PROGRESS,
            JournalScenario.SLICE_HANDOVER,
            edit(HANDOVER, ".withShares(shares).withAskedAt(0)", ".withShares(shares)")),
        mutant(
            "slices: the offset of an instance counts for slices that it has given up",
            ONCE,
            JournalScenario.SLICE_HANDOVER,
            edit(
                POSITIONS,
                "positions.add(uncovered(share.feed(), share.after()));",
                "positions.add(uncovered(share.feed(),"
                    + " numberOf(state.offsetOf(instance.key())).orElse(0)));")),
        mutant(
            "slices: slices that no instance has read are not part of the source",
            ONCE,
            JournalScenario.SLICE_HANDOVER,
            edit(POSITIONS, "Feed.without(types, owned)", "Feed.without(types, types)")),
        mutant(
            "slices: a query repeats what a former owner has processed",
            ONCE,
            JournalScenario.OWN_SLICES,
            edit(OWN_SLICES, "share.after());", "0);")),
        mutant(
            "slices: a query reads slices that another instance owns",
            ONCE,
            JournalScenario.OWN_SLICES,
            edit(OWN_SLICES, "Arrays.fill(offsets, Long.MAX_VALUE);", "")));
  }
}
