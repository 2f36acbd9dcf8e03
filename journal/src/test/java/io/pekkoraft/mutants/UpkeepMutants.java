package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in two background tasks:
 * the scrub, which reads stored data to find corruption, and erasure, which removes the bytes of
 * deleted data from the files.
 */
final class UpkeepMutants {
  private static final String FOUND = "own: the scrub finds a damaged or diverged replica";
  private static final String KEPT = "own: a sound replica, or the last copy, is never given up";
  private static final String DEADLINE = "own: deleted data leaves all files within its deadline";

  private static final String PASS = "ErasurePass";
  private static final String REPLICA_PASS = "ReplicaPass";

  private UpkeepMutants() {}

  static Stream<Mutant> all() {
    return Stream.concat(ofScrub(), ofErasure());
  }

  private static Stream<Mutant> ofScrub() {
    return Stream.of(
        mutant(
            "the scrub ignores the checksum of a table",
            FOUND,
            JournalScenario.UNREAD_DAMAGE,
            edit("TableScan", "files.verify(table);", "")),
        mutant(
            "an outvoted replica goes on",
            FOUND,
            JournalScenario.DIVERGENCE,
            edit("ReplicaComparison", "span.verdict() == ComparisonResult.OUTVOTED", "false")),
        mutant(
            "an interrupted comparison continues after a difference",
            FOUND,
            JournalScenario.VOTES,
            edit("KeyCheck", "if (worst == ComparisonResult.SOUND) {", "if (true) {")),
        mutant(
            "a majority of the answers outvotes a replica",
            KEPT,
            JournalScenario.DIVERGENCE,
            edit(
                "SpanComparison",
                "ComparisonResult.of(own, answers, replicas())",
                "ComparisonResult.of(own, ofOthers, ofOthers.size())")),
        mutant(
            "each replica is compared at a batch of its own",
            KEPT,
            JournalScenario.BUSY_SCRUB,
            edit(
                "SpanComparison",
                "node.digest(handle, batch,",
                "node.digest(handle, handle.lastBatch(),")),
        mutant(
            "damaged files are deleted without a sound quorum",
            KEPT,
            JournalScenario.LAST_COPIES,
            edit(
                "QuarantineWatch",
                "if (!hasQuorum) { return Recovery.AT_RISK;",
                "if (!hasQuorum) { return Recovery.REFILLED;")),
        mutant(
            "outvoted files are deleted before they are released",
            KEPT,
            JournalScenario.QUARANTINE_WATCH,
            edit("QuarantineWatch", "&& !found.entry().isOutvoted()", "")));
  }

  private static Stream<Mutant> ofErasure() {
    return Stream.of(
        mutant(
            "an erasure leaves the Raft log",
            DEADLINE,
            JournalScenario.FOLLOWER_IS_DOWN,
            edit(REPLICA_PASS, "peer.discardLog(through);", "")),
        mutant(
            "an erasure waits for a follower beyond its deadline",
            DEADLINE,
            JournalScenario.FOLLOWER_IS_DOWN,
            edit("ErasureSchedule", "return Patience.NONE;", "")),
        mutant(
            "an erasure rewrites the batches that a checkpoint retains",
            DEADLINE,
            JournalScenario.ERASED_CHECKPOINTS,
            edit(REPLICA_PASS, "erasure.get().hasRetainedWrites()", "false")),
        mutant(
            "an erasure leaves the checkpoints that were made while it ran",
            DEADLINE,
            JournalScenario.ERASED_CHECKPOINTS,
            edit(PASS, "checkpoints.addAll(OldCheckpoint.allOf(node, replica));", "")),
        mutant(
            "an erasure does not wait for older views",
            DEADLINE,
            JournalScenario.OPEN_VIEW,
            edit(REPLICA_PASS, "erasure.get().whenHandlesEnd()", "() -> true")),
        mutant(
            "an erasure leaves an unfinished copy",
            DEADLINE,
            JournalScenario.ABANDONED_COPY,
            edit(REPLICA_PASS, "node.schedule().isStalled(lastCopyProgress, node.now())", "false")),
        mutant(
            "a requested erasure waits for the lease of an abandoned checkpoint",
            DEADLINE,
            JournalScenario.REQUEST_AND_ABANDONED_CHECKPOINT,
            edit("OldCheckpoint", "patience.endsStalledCopies()", "false")),
        mutant(
            "a requested erasure waits for a stalled copy",
            DEADLINE,
            JournalScenario.REQUEST_AND_ABANDONED_COPY,
            edit(REPLICA_PASS, "patience.endsStalledCopies()", "patience == Patience.NONE")),
        mutant(
            "an erasure leaves a copy that has no bytes yet",
            DEADLINE,
            JournalScenario.LATE_COPY,
            edit(REPLICA_PASS, "peer.replica().discardCopy(); erasure =", "erasure =")),
        mutant(
            "an erasure leaves the outvoted files",
            DEADLINE,
            JournalScenario.DIVERGENCE,
            edit(PASS, "quarantine.release(\"An erasure\");", "")),
        mutant(
            "a replica that leaves a node leaves no mark",
            DEADLINE,
            JournalScenario.MOVED_REPLICA,
            edit("NodeStore", "dropped::add", "(mark, mayHaveMissed) -> {}")),
        mutant(
            "a requested erasure stays confirmed after a new copy",
            DEADLINE,
            JournalScenario.REQUEST_AND_COPY,
            edit("ErasureJob", "it.containsAll(ErasurePass.holdings(node))", "true")));
  }
}
