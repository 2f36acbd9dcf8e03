package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in how a replica of the
 * event store manages its directory, its checkpoints, and the batches of writes that it retains for
 * later readers.
 */
final class ReplicaMutants {
  private static final String POWER_CUT = "own: a power cut leaves the old data or the new";
  private static final String EXACT = "own: a copy equals its source";
  private static final String RETAINED = "own: a batch is retained while a reader needs it";
  private static final String ERASURE = "own: an erasure reaches all files";
  private static final String FAILURE = "own: nothing relies on a batch that a failure has lost";

  private static final String REPLICA = "Replica";
  private static final String DIRECTORY = "ReplicaDirectory";
  private static final String COPY = "UnfinishedCopy";
  private static final String CHECKPOINTS = "HeldCheckpoints";
  private static final String RETENTION = "BatchRetention";

  private ReplicaMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "the switch to a copy is not synced",
            POWER_CUT,
            JournalScenario.REPLICA_FILES,
            edit(DIRECTORY, "files.sync(path); return number;", "return number;"),
            edit(REPLICA, "old.retire(); directory.cleanUp();", "old.retire();")),
        mutant(
            "a restart relies on a rename that a killed process has not synced",
            POWER_CUT,
            JournalScenario.REPLICA_FILES,
            edit(REPLICA, "files.claim(node.directory()); directory.cleanUp();", "")),
        mutant(
            "a replica is deleted file by file, without a rename",
            POWER_CUT,
            JournalScenario.REPLICA_FILES,
            edit(
                DIRECTORY,
                "files.rename(databasePath(number), unused());",
                "files.delete(databasePath(number));")),
        mutant(
            "a replica goes back to an older copy",
            EXACT,
            JournalScenario.REPLICA_FILES,
            edit(
                REPLICA,
                "binding().stored().lastBatch() < complete.checkpoint().position().batch()",
                "true")),
        mutant(
            "the files of a copy are not compared with the position in their manifest",
            EXACT,
            JournalScenario.REPLICA_FILES,
            edit(COPY, "!database.record().position().equals(checkpoint.position())", "false")),
        mutant(
            "the mark of a copy is not durable before the switch",
            "own: a copy has no vote until it is compared",
            JournalScenario.REPLICA_FILES,
            edit(COPY, "database.engine().flush();", "")),
        mutant(
            "an erasure that has ended forgets the deletions since its begin",
            ERASURE,
            JournalScenario.NODE_STORE,
            edit("ErasureMark", "oldest = later;", "oldest = Optional.empty();")),
        mutant(
            "an erasure does not wait for the retained batches",
            ERASURE,
            JournalScenario.NODE_STORE,
            edit("RetainedBatches", "return !writeMarkers.isEmpty();", "return false;")),
        mutant(
            "a checkpoint retains no batches after a restart",
            RETAINED,
            JournalScenario.REPLICA_FILES,
            edit(CHECKPOINTS, "found.ifPresent(it -> begin(id, it.position().batch()));", "")),
        mutant(
            "the newest checkpoint decides what is retained",
            RETAINED,
            JournalScenario.REPLICA_FILES,
            edit(
                CHECKPOINTS,
                "retainedAfter.values().stream().reduce(Math::min)",
                "retainedAfter.values().stream().reduce(Math::max)")),
        mutant(
            "the batches of a checkpoint count against the limit of the archive",
            RETAINED,
            JournalScenario.REPLICA_FILES,
            edit(RETENTION, "!backlog.hasAnyThrough(archivedThrough)", "true")),
        mutant(
            "a removed replica is taken to have missed no deletion",
            ERASURE,
            JournalScenario.NODE_STORE,
            edit(REPLICA, "Replica::erasureOf), true)", "Replica::erasureOf), false)")),
        mutant(
            "outvoted files forget their deletions in a restart",
            ERASURE,
            JournalScenario.NODE_STORE,
            edit(REPLICA, "node.onDropped().accept(erasureOf(damaged), false);", "")),
        mutant(
            "a replica that returns gets the generation of a removed one",
            "own: the scrub reads all of a new replica",
            JournalScenario.NODE_STORE,
            edit(DIRECTORY, "clock.wallMicros() / 1000", "0")),
        mutant(
            "a peer goes on after its database has lost writes",
            FAILURE,
            JournalScenario.NODE_STORE,
            edit(
                REPLICA,
                "new ReplicaBinding(this, currentLatch(),",
                "new ReplicaBinding(this, new FailureLatch(),")));
  }
}
