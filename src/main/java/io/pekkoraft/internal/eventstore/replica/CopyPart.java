package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.raft.rules.snapshot.CopyCursor;
import io.pekkoraft.internal.raft.serialization.RaftCbor;
import java.util.List;

/**
 * One part of a copy, as {@link ReplicaCopy} reads it and {@link PartialCopy} stores it.
 *
 * @param checkpoint the content of the sender's checkpoint
 * @param checkpointBatch the checkpoint includes no batch after this one
 * @param source the sender's record of its replica
 * @param totalBytes an estimate of the size of the sender's replica on disk
 * @param from the first step applies only to a partial copy at this position
 * @param steps bring the keys that the receiver has to a later batch
 * @param pages the next keys, as they are after the last batch of {@code source}
 * @param isLast whether the copy equals {@code source} after this part
 */
record CopyPart(
    Bytes checkpoint,
    long checkpointBatch,
    StoredReplica source,
    long totalBytes,
    Position from,
    List<Step> steps,
    List<CompressedPage> pages,
    boolean isLast) {

  BatchPosition history() {
    return BatchPosition.of(source.group().value(), source.fence());
  }

  CopyPart withCheckpoint(Bytes content, long batch) {
    return new CopyPart(content, batch, source, totalBytes, from, steps, pages, isLast);
  }

  /** A partial copy has exactly the keys before {@code nextKey}, as they were after a batch. */
  record Position(BatchPosition history, Bytes nextKey) {
    static final Position START = new Position(new BatchPosition(0, 0, 0), Bytes.EMPTY);

    /** The position in a {@link CopyCursor}, which the Raft layer passes on without reading it. */
    Bytes encode() {
      return Bytes.wrap(RaftCbor.write(this));
    }

    static Position decode(Bytes bytes) {
      return bytes.size() == 0 ? START : RaftCbor.read(bytes, Position.class);
    }
  }

  /** Changes that are stored atomically with the position to which they lead. */
  record Step(Mutations changes, Position to) {}
}
