package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in the event store's
 * fencing, which rejects the writes of a deposed leader or an evicted node, and in its checkpoints.
 * The list also covers the repair of entities and the detection of missing data.
 */
final class StoreMutants {
  private static final String FENCE = "own: a batch meets the data from which it was derived";
  private static final String EVICTION = "own: an evicted incarnation is fenced";
  private static final String EVIDENCE =
      "own: no data is lost silently, or on one piece of evidence";
  private static final String HISTORY = "own: an offset of a discarded history is refused";
  private static final String CHECKPOINT = "thesis §5.2";

  private StoreMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "a replaced payload is only overwritten",
            "own: an erasure reaches all files",
            JournalScenario.ENTITY_REPAIR,
            edit("ReplacementRules", "change.delete(key);", "")),
        mutant(
            "a replacement ignores the hash of the old payload",
            EVIDENCE,
            JournalScenario.ENTITY_REPAIR,
            edit(
                "ReplacementRules", "!payload.sha256().equals(request.expectedSha256())", "false")),
        mutant(
            "a cleanup deletes an id that was written since its preview",
            EVIDENCE,
            JournalScenario.ENTITY_REPAIR,
            edit("DeletionRules", "else if (head.exists())", "else if (false)")),
        mutant(
            "a copy votes beside its source",
            EVIDENCE,
            JournalScenario.VOTES,
            edit("ComparisonResult", "!it.isCopy()", "true")),
        mutant(
            "a replay passes a missing event",
            EVIDENCE,
            JournalScenario.MISSING_DATA,
            edit("EventScan", "stored.predecessor() > reached", "false")),
        mutant(
            "a replay ends before its last event",
            EVIDENCE,
            JournalScenario.MISSING_DATA,
            edit("EventScan", "throw MissingData.event(id, head.highest());", "")),
        mutant(
            "regrouping drops the gaps",
            HISTORY,
            JournalScenario.REGROUPING,
            edit("RegroupedGroupSetup", "gap.after() < lastOffset", "false")),
        mutant(
            "regrouping accepts the offsets after the end of an old group",
            HISTORY,
            JournalScenario.REGROUPING,
            edit("RegroupedGroupSetup", "lastOffset < end", "false")),
        mutant(
            "a batch of a deposed writer is accepted",
            FENCE,
            JournalScenario.OUTDATED_WRITERS,
            edit("Fence", "batch.epoch() == epoch", "true")),
        mutant(
            "a batch is accepted although an earlier one is missing",
            FENCE,
            JournalScenario.OUTDATED_WRITERS,
            edit("Fence", "batch.number() == lastBatch + 1", "batch.number() > lastBatch")),
        mutant(
            "an evicted node may still delete",
            EVICTION,
            JournalScenario.EVICTED_NODES,
            edit(
                "WriterSession",
                "fencing.requireNotFenced(job.sender);",
                "if (job.request.addsData()) fencing.requireNotFenced(job.sender);")),
        mutant(
            "a new writer forgets the evicted nodes",
            EVICTION,
            JournalScenario.EVICTED_NODES,
            edit(
                "FencedNodes",
                "new RecordInput(value).list(RecordInput::number)",
                "List.<Long>of()")),
        mutant(
            "a recovery does not name the evicted nodes",
            EVICTION,
            JournalScenario.EVICTED_NODES,
            edit("RequestSender", "carriesEvictions ?", "false ?")),
        mutant(
            "a recovery reads before the fencing of an evicted node is committed",
            EVICTION,
            JournalScenario.FENCING,
            edit("NodeFencing", "pipeline.lastCommitted() >= fencingBatch", "true")),
        mutant(
            "a writer ignores the evicted nodes in its own placement table",
            EVICTION,
            JournalScenario.FENCING,
            edit("WriterActor", "session.learnEvictions(setup.evictions().get());", "")),
        mutant(
            "a peer starts with a store that is behind its checkpoint",
            CHECKPOINT,
            JournalScenario.LOST_STORES,
            edit("FenceFormat", "data.get().requireStored(fence);", "")),
        mutant(
            "a checkpoint does not wait for a flush of the event store",
            CHECKPOINT,
            JournalScenario.CRASHES_AFTER_CHECKPOINTS,
            edit("ReplicaBinding", "flush(); return fences.take(", "return fences.take(")),
        mutant(
            "a checkpoint's flush leaves out the queued batches",
            CHECKPOINT,
            JournalScenario.CRASHES_AFTER_CHECKPOINTS,
            edit(
                "Replica",
                "locked(this::upToDate).ifPresent",
                "locked(this::existing).ifPresent")));
  }
}
