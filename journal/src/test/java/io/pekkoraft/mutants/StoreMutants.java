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
            Scenario.ENTITY_REPAIR,
            edit("internal/store/schema/ReplacementRules.java", "change.delete(key);", "")),
        mutant(
            "a replacement ignores the hash of the old payload",
            EVIDENCE,
            Scenario.ENTITY_REPAIR,
            edit(
                "internal/store/schema/ReplacementRules.java",
                "!payload.sha256().equals(request.expectedSha256())",
                "false")),
        mutant(
            "a cleanup deletes an id that was written since its preview",
            EVIDENCE,
            Scenario.ENTITY_REPAIR,
            edit(
                "internal/store/schema/DeletionRules.java",
                "else if (head.exists())",
                "else if (false)")),
        mutant(
            "a copy votes beside its source",
            EVIDENCE,
            Scenario.VOTES,
            edit("internal/store/scrub/ComparisonResult.java", "!it.isCopy()", "true")),
        mutant(
            "a replay passes a missing event",
            EVIDENCE,
            Scenario.MISSING_DATA,
            edit(
                "internal/store/schema/EventScan.java", "stored.predecessor() > reached", "false")),
        mutant(
            "a replay ends before its last event",
            EVIDENCE,
            Scenario.MISSING_DATA,
            edit(
                "internal/store/schema/EventScan.java",
                "throw MissingData.event(id, head.highest());",
                "")),
        mutant(
            "regrouping drops the gaps",
            HISTORY,
            Scenario.REGROUPING,
            edit(
                "internal/store/schema/RegroupedGroupSetup.java",
                "gap.after() < lastOffset",
                "false")),
        mutant(
            "regrouping accepts the offsets after the end of an old group",
            HISTORY,
            Scenario.REGROUPING,
            edit("internal/store/schema/RegroupedGroupSetup.java", "lastOffset < end", "false")),
        mutant(
            "a batch of a deposed writer is accepted",
            FENCE,
            Scenario.OUTDATED_WRITERS,
            edit("internal/store/replica/Fence.java", "batch.epoch() == epoch", "true")),
        mutant(
            "a batch is accepted although an earlier one is missing",
            FENCE,
            Scenario.OUTDATED_WRITERS,
            edit(
                "internal/store/replica/Fence.java",
                "batch.number() == lastBatch + 1",
                "batch.number() > lastBatch")),
        mutant(
            "an evicted node may still delete",
            EVICTION,
            Scenario.EVICTED_NODES,
            edit(
                "internal/store/writer/WriterSession.java",
                "fencing.requireNotFenced(job.sender);",
                "if (job.request.addsData()) fencing.requireNotFenced(job.sender);")),
        mutant(
            "a new writer forgets the evicted nodes",
            EVICTION,
            Scenario.EVICTED_NODES,
            edit(
                "internal/store/schema/FencedNodes.java",
                "new RecordInput(value).list(RecordInput::number)",
                "List.<Long>of()")),
        mutant(
            "a recovery does not name the evicted nodes",
            EVICTION,
            Scenario.EVICTED_NODES,
            edit("internal/store/RequestSender.java", "carriesEvictions ?", "false ?")),
        mutant(
            "a recovery reads before the fencing of an evicted node is committed",
            EVICTION,
            Scenario.FENCING,
            edit(
                "internal/store/writer/NodeFencing.java",
                "pipeline.lastCommitted() >= fencingBatch",
                "true")),
        mutant(
            "a writer ignores the evicted nodes in its own placement table",
            EVICTION,
            Scenario.FENCING,
            edit(
                "internal/store/writer/WriterActor.java",
                "session.learnEvictions(setup.evictions().get());",
                "")),
        mutant(
            "a peer starts with a store that is behind its checkpoint",
            CHECKPOINT,
            Scenario.LOST_STORES,
            edit(
                "internal/store/replica/FenceFormat.java", "data.get().requireStored(fence);", "")),
        mutant(
            "a checkpoint does not wait for a flush of the event store",
            CHECKPOINT,
            Scenario.CRASHES_AFTER_CHECKPOINTS,
            edit(
                "internal/core/raft/persistence/SnapshotWriter.java",
                "diskState.ifPresent(DiskState::flush);",
                "")),
        mutant(
            "a checkpoint's flush leaves out the queued batches",
            CHECKPOINT,
            Scenario.CRASHES_AFTER_CHECKPOINTS,
            edit(
                "internal/store/replica/Replica.java",
                "locked(this::upToDate).ifPresent",
                "locked(this::existing).ifPresent")));
  }
}
