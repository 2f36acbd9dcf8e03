package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes) that reintroduce bugs that were found by running
 * the simulations with new random seeds. The seed that found a bug produces a different run after
 * any change to the code, so replaying that seed would prove nothing. Instead, each of these
 * mutants is caught by a unit test or a scenario that needs no particular seed.
 */
final class RegressionMutants {
  private static final String PROMPT_COPY = "own: a copy continues soon after a fault has ended";

  private RegressionMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "a node keeps a first placement table that can never be stored",
            "own: the placement group is founded although its first founder fails",
            JournalScenario.TWO_FIRST_TABLES,
            edit("PlacementActor", "nodes.isFoundingBlocked(table.orElseThrow())", "false")),
        mutant(
            "a copy waits for the timeout of a request that a partition has swallowed",
            PROMPT_COPY,
            JournalScenario.COPY_AFTER_PARTITION,
            edit("CheckpointDownload", "wasCutOff && awaitsReply()", "false")),
        mutant(
            "each lost request restarts a copy's wait for a source that is behind",
            PROMPT_COPY,
            JournalScenario.LOSSY_COPY_SOURCE,
            edit(
                "CheckpointDownload",
                "on(Event.CAUGHT_UP);",
                "on(Event.CAUGHT_UP); failure = Optional.empty();")),
        mutant(
            "a copy's wait for a silent source begins only after the first timeout",
            PROMPT_COPY,
            JournalScenario.SILENT_COPY_SOURCE,
            edit("CheckpointDownload", "isSilent ? ReplyTimeout.MIN.toNanos() : 0", "0")),
        mutant(
            "a request to a silent source outlasts the time that a copy waits for that source",
            PROMPT_COPY,
            JournalScenario.SILENT_COPY_SOURCE,
            edit(
                "CheckpointDownload",
                "remaining.plus(DownloadTimeout.RETRY_INTERVAL)",
                "ReplyTimeout.MIN")),
        mutant(
            "the turn of a stalled copy passes to another copy from the same source",
            PROMPT_COPY,
            JournalScenario.TURN_OF_OTHER_SOURCE,
            edit("ReplicaCopyQueue", "copy.isStalled()", "false")),
        mutant(
            "each lost request doubles the timeout of a copy",
            PROMPT_COPY,
            JournalScenario.COPY_TIMEOUTS,
            edit(
                "ReplyTimeout",
                "return clock.orTimeout(measured.copy(), timeout);",
                "var limited = clock.orTimeout(measured.copy(), timeout);"
                    + " limited.exceptionally(lost -> { nanos.set(2 * timeout.toNanos()); return"
                    + " null; }); return limited;")),
        mutant(
            "the reads of one persistence id are confirmed one after the other",
            "own: reads do not pile up behind a slow leader",
            JournalScenario.WRITER,
            edit("ReadConfirmations", "jobs.releaseId(job);", "")),
        mutant(
            "a new live query reads its first page from a deposed leader",
            "own: only a projection sees a deleted event",
            JournalScenario.READERS,
            edit(
                "FeedCursor",
                "this.mayReadStale = !reader.isForProjection() ||",
                "this.mayReadStale =")),
        mutant(
            "a wait succeeds although its event was swept before the view read it",
            "own: a read that has waited sees its write",
            JournalScenario.VIEW_WAITS,
            edit(
                "ViewWait",
                "!now.hasSweptEvents() &&",
                "!event.place().orElseThrow().hasSweptEvents() &&")),
        mutant(
            "slices count as new if their former owner has not committed",
            "own: a change of the number of instances needs no operator",
            JournalScenario.VIEW_WAITS,
            edit(
                "GapDetector",
                "state.instances().stream().anyMatch(it ->"
                    + " it.ownership().feeds().contains(position.feed()))",
                "position.processedTo() > 0")),
        mutant(
            "a segment that ends before another group's atomic write counts as complete",
            "own: a trusted instant restores the writes before it",
            JournalScenario.OVERLAPPING_WRITES,
            edit(
                "SegmentBuilder",
                "write.last() > segment.to() && write.last() <= target",
                "false")),
        mutant(
            "a stale listing of a deleted archive counts as damage of the next archive",
            "own: an offered instant stays for its retention",
            JournalScenario.ARCHIVE_LOCATION,
            edit("NewestSegment", "isOnlyListed(it.getKey(), it.getValue(), archive)", "false")));
  }
}
