package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/** Mutants (deliberate mistakes) in the fence and the checkpoints of the event store. */
final class StoreMutants {
  private static final String FENCE = "own: a batch meets the data from which it was derived";
  private static final String EVICTION = "own: an evicted incarnation is fenced";
  private static final String EVIDENCE =
      "own: no data is lost silently, or on one piece of evidence";
  private static final String HISTORY = "own: an offset of a discarded history is refused";
  private static final String COPY = "own: a partial copy is exact up to its position";
  private static final String RESUME = "own: any leader can continue a copy";
  private static final String CHECKPOINT = "thesis §5.2";
  private static final String PARTIAL_COPY = "internal/eventstore/replica/PartialCopy.java";

  private StoreMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "a replaced payload is only overwritten",
            "own: an erasure reaches all files",
            Story.ENTITY_REPAIR,
            edit("internal/eventstore/schema/Replacement.java", "change.delete(key);", "")),
        mutant(
            "a replacement ignores the hash of the old payload",
            EVIDENCE,
            Story.ENTITY_REPAIR,
            edit(
                "internal/eventstore/schema/Replacement.java",
                "!payload.sha256().equals(request.expectedSha256())",
                "false")),
        mutant(
            "a cleanup deletes an id that was written since its preview",
            EVIDENCE,
            Story.ENTITY_REPAIR,
            edit(
                "internal/eventstore/schema/Deletion.java",
                "else if (head.exists())",
                "else if (false)")),
        mutant(
            "a copy misses the deletions of keys that it has",
            COPY,
            Story.COPIES,
            edit("internal/eventstore/replica/ReplicaCopy.java", "changes::delete", "key -> {}")),
        mutant(
            "a copy continues with another history",
            COPY,
            Story.COPIES,
            edit("internal/eventstore/replica/ReplicaCopy.java", "? at.equals(target)", "? true")),
        mutant(
            "a part is stored although an earlier one is missing",
            COPY,
            Story.COPIES,
            edit(PARTIAL_COPY, "!received.equals(from)", "false")),
        mutant(
            "the changes of a copy are stored before the table that they concern",
            COPY,
            Story.INTERRUPTED_COPY,
            edit(PARTIAL_COPY, "database.run(store -> table.ingest());", ""),
            edit(PARTIAL_COPY, "database.flush();", "table.ingest(); database.flush();")),
        mutant(
            "a deletion in a copy hits a key that a later page has brought",
            COPY,
            Story.INTERRUPTED_COPY,
            edit(PARTIAL_COPY, "Bytes.wrap(key).compareTo(step.to().nextKey()) < 0", "true")),
        mutant(
            "a table that a crash has left beyond the position of a copy stays",
            COPY,
            Story.INTERRUPTED_COPY,
            edit(PARTIAL_COPY, "!Arrays.equals(key, KeyRanges.DISPOSABLE)", "false")),
        mutant(
            "a table is ingested before the mark of its copy is durable",
            COPY,
            Story.COPIES,
            edit("internal/eventstore/replica/PartialCopies.java", "database.flush();", "")),
        mutant(
            "the last part of a copy is read before its checkpoint",
            COPY,
            Story.COPIES,
            edit("internal/eventstore/replica/CopySender.java", "!it.part().isLast()", "true")),
        mutant(
            "an erasure does not wait for the batches that are kept for a copy",
            "own: an erasure reaches all files",
            Story.COPIES,
            edit(
                "internal/eventstore/replica/StoreErasure.java",
                "forCopies.releaseOfKeptWrites()",
                "store -> true")),
        mutant(
            "batches are released before the receiver has flushed them",
            RESUME,
            Story.COPIES,
            edit(PARTIAL_COPY, "durable.history().batch()", "received.history().batch()")),
        mutant(
            "only the leader keeps the batches for a copy",
            RESUME,
            Story.LONG_COPY,
            edit(
                "internal/raft/leader/LeaderSnapshots.java",
                "outbox.sendNow(voter, new KeepChanges(state.id(), state.term(), after));",
                "")),
        mutant(
            "a copy votes beside its source",
            EVIDENCE,
            Story.VOTES,
            edit("internal/eventstore/scrub/Verdict.java", "!it.isCopy()", "true")),
        mutant(
            "a replay passes a missing event",
            EVIDENCE,
            Story.MISSING_DATA,
            edit(
                "internal/eventstore/schema/EventScan.java",
                "stored.predecessor() > reached",
                "false")),
        mutant(
            "a replay ends before its last event",
            EVIDENCE,
            Story.MISSING_DATA,
            edit(
                "internal/eventstore/schema/EventScan.java",
                "throw MissingData.event(id, head.highest());",
                "")),
        mutant(
            "regrouping drops the gaps",
            HISTORY,
            Story.REGROUPING,
            edit("internal/eventstore/schema/Opening.java", "gap.after() < lastOffset", "false")),
        mutant(
            "regrouping accepts the offsets after the end of an old group",
            HISTORY,
            Story.REGROUPING,
            edit("internal/eventstore/schema/Opening.java", "lastOffset < end", "false")),
        mutant(
            "a batch of a deposed writer is accepted",
            FENCE,
            Story.OUTDATED_WRITERS,
            edit("internal/eventstore/replica/Fence.java", "batch.epoch() == epoch", "true")),
        mutant(
            "a batch is accepted although an earlier one is missing",
            FENCE,
            Story.OUTDATED_WRITERS,
            edit(
                "internal/eventstore/replica/Fence.java",
                "batch.number() == lastBatch + 1",
                "batch.number() > lastBatch")),
        mutant(
            "an evicted node may still delete",
            EVICTION,
            Story.EVICTED_NODES,
            edit(
                "internal/eventstore/writer/WriterSession.java",
                "fencing.requireNotFenced(job.sender);",
                "if (job.request.addsData()) fencing.requireNotFenced(job.sender);")),
        mutant(
            "a new writer forgets the evicted nodes",
            EVICTION,
            Story.EVICTED_NODES,
            edit(
                "internal/eventstore/schema/FencedNodes.java",
                "new RecordInput(value).list(RecordInput::number)",
                "List.<Long>of()")),
        mutant(
            "a recovery does not name the evicted nodes",
            EVICTION,
            Story.EVICTED_NODES,
            edit("internal/eventstore/Sender.java", "carriesEvictions ?", "false ?")),
        mutant(
            "a recovery reads before the fencing of an evicted node is committed",
            EVICTION,
            Story.FENCING,
            edit(
                "internal/eventstore/writer/NodeFencing.java",
                "pipeline.lastCommitted() >= fencingBatch",
                "true")),
        mutant(
            "a writer ignores the evicted nodes in its own placement table",
            EVICTION,
            Story.FENCING,
            edit(
                "internal/eventstore/writer/WriterActor.java",
                "session.learnEvictions(setup.evictions().get());",
                "")),
        mutant(
            "a peer starts with a store that is behind its checkpoint",
            CHECKPOINT,
            Story.LOST_STORES,
            edit(
                "internal/eventstore/replica/CheckpointFormat.java",
                "data.get().requireStored(fence);",
                "")),
        mutant(
            "a checkpoint does not wait for a flush of the event store",
            CHECKPOINT,
            Story.CRASHES_AFTER_CHECKPOINTS,
            edit(
                "internal/raft/persistence/SnapshotWriter.java",
                "diskState.ifPresent(DiskState::flush);",
                "")),
        mutant(
            "a checkpoint's flush leaves out the queued batches",
            CHECKPOINT,
            Story.CRASHES_AFTER_CHECKPOINTS,
            edit(
                "internal/eventstore/replica/Database.java",
                "batches.writeQueued(); var needed",
                "var needed")));
  }
}
