package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in the code that copies a
 * replica of the event store from another node.
 */
final class CopyMutants {
  private static final String EXACT = "own: a copy has exactly the data of its source";
  private static final String RESUME = "own: a copy survives an election and a restart";
  private static final String BOUNDED = "own: a copy holds nothing for longer than it needs it";
  private static final String COPY = "CheckpointDownload";
  private static final String HOLDER = "CheckpointHolder";
  private static final String UNFINISHED = "UnfinishedCopy";

  private CopyMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "a copied file is used without its checksum",
            EXACT,
            JournalScenario.COPIES,
            edit(UNFINISHED, "checksum.value() != file.checksum()", "false")),
        mutant(
            "a copied file is not synced",
            EXACT,
            JournalScenario.COPIES,
            edit(UNFINISHED, "files.sync(unfinished);", "")),
        mutant(
            "a copy resumes by the names of its files",
            EXACT,
            JournalScenario.COPIES,
            edit(
                UNFINISHED,
                "file.name() + \".\" + file.size() + \".\" + Integer.toHexString(file.checksum())",
                "file.name()")),
        mutant(
            "a copy keeps a checkpoint whose batches continue another history",
            EXACT,
            JournalScenario.COPIES,
            edit(
                "CheckpointService",
                "after.after(page.batches()).digest() != page.digest()",
                "false")),
        mutant(
            "a source keeps a table that a copy has found damaged",
            EXACT,
            JournalScenario.COPIES,
            edit(HOLDER, "replicaOf(handle).files().verify(file);", "")),
        mutant(
            "a snapshot is installed before the copied batches are durable",
            "thesis §5.2",
            JournalScenario.CRASH_AFTER_COPY,
            edit("ReplicaBinding", "fences.load(meta); flush();", "fences.load(meta);")),
        mutant(
            "a copy begins again with each new leader",
            RESUME,
            JournalScenario.LONG_COPY,
            edit(COPY, "var former = earlier.get().peer();", "var former = leader;")),
        mutant(
            "a copy waits forever for a lost source",
            RESUME,
            JournalScenario.COPIES,
            edit(COPY, "failure.isPresent() && !former.equals(leader)", "false")),
        mutant(
            "a source hides that it has not retained its batches",
            RESUME,
            JournalScenario.COPIES,
            edit(HOLDER, "lastBatch > request.after().batch()", "false")),
        mutant(
            "a leader goes on offering the snapshot with which a copy began",
            BOUNDED,
            JournalScenario.MOVING_OFFER,
            edit("LeaderSnapshots", "copying.forEach(this::offerNewest);", "")),
        mutant(
            "a checkpoint outlives its lease",
            BOUNDED,
            JournalScenario.COPIES,
            edit(
                "CheckpointLeases",
                "clock.nanoTime() - leases.get(handle).expiryNanos() > 0",
                "false")));
  }
}
