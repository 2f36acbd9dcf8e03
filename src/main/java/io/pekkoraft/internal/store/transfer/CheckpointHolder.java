package io.pekkoraft.internal.store.transfer;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Checkpoint;
import io.pekkoraft.internal.store.replica.Checkpoint.Purpose;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.replica.Replica;
import io.pekkoraft.internal.store.replica.RetainedBatches;
import io.pekkoraft.internal.store.replica.StoreException;
import io.pekkoraft.internal.store.rocksdb.StoredFile;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/**
 * Answers the readers of this node's checkpoints. It deletes a checkpoint that can no longer serve
 * its reader, who then opens another one. Thread-safe; the methods block on the disk.
 */
final class CheckpointHolder {
  private final NodeStore store;
  private final Consumer<Consumer<CheckpointLeases>> withLeases;

  /** Names a checkpoint among those of all nodes. */
  record Handle(String group, PeerId peer, long id, Purpose purpose) {
    static Handle of(Checkpoint checkpoint) {
      return new Handle(
          checkpoint.group(), checkpoint.peer(), checkpoint.id(), checkpoint.purpose());
    }
  }

  /**
   * @param earlier the id of a checkpoint to continue with, if it still exists
   */
  record Open(String group, PeerId peer, Purpose purpose, Optional<Long> earlier) {}

  record Read(Handle checkpoint, String file, long offset, int length) {}

  record ReadBatches(Handle checkpoint, BatchPosition after, int maxBytes) {}

  record Mismatch(Handle checkpoint, String file) {}

  /**
   * @param withLeases runs an action in the actor that owns the leases
   */
  CheckpointHolder(NodeStore store, Consumer<Consumer<CheckpointLeases>> withLeases) {
    this.store = store;
    this.withLeases = withLeases;
  }

  Checkpoint open(Open request) {
    var replica = store.replica(request.group(), request.peer());
    var earlier = request.earlier().flatMap(id -> find(replica, id));
    if (earlier.isPresent()) {
      renew(Handle.of(earlier.get()));
      return earlier.get();
    }
    var created = replica.createCheckpoint(request.purpose());
    // If the reply is lost, no reader will ever close it.
    withLeases.accept(it -> it.extend(Handle.of(created), CheckpointLeases.SHORT));
    return created;
  }

  private static Optional<Checkpoint> find(Replica replica, long id) {
    return replica.checkpoints().stream().filter(it -> it.id() == id).findFirst();
  }

  void renew(Handle handle) {
    withLeases.accept(it -> it.extend(handle, CheckpointLeases.durationFor(handle.purpose())));
  }

  void shortenLease(Handle handle, Duration duration) {
    withLeases.accept(it -> it.shorten(handle, duration));
  }

  private Replica replicaOf(Handle handle) {
    return store.replica(handle.group(), handle.peer());
  }

  private Checkpoint use(Handle handle) {
    var checkpoint =
        find(replicaOf(handle), handle.id())
            .orElseThrow(
                () ->
                    new IllegalStateException(
                        "the checkpoint no longer exists, because of its lease, a restart, an"
                            + " erasure, a full disk or damage"));
    renew(handle);
    return checkpoint;
  }

  byte[] read(Read request) {
    var handle = request.checkpoint();
    var file = use(handle).file(request.file()).orElseThrow();
    var length = Math.min(request.length(), CheckpointService.READ_BYTES);
    var content = read(handle, file, request.offset(), length);
    return content.size() == content.array().length ? content.array() : content.toArray();
  }

  /** A copy stays with its source, so it would ask for a bad sector for ever. */
  private Bytes read(Handle handle, StoredFile file, long offset, int length) {
    try {
      return replicaOf(handle).readCheckpoint(handle.id(), file.name(), offset, length);
    } catch (StoreException e) {
      giveUp(handle, file);
      throw e;
    }
  }

  private void giveUp(Handle handle, StoredFile file) {
    close(handle);
    replicaOf(handle).files().verify(file); // The replica shares its tables with the checkpoint.
  }

  /** An empty page means that the replica has applied no later batch. */
  RetainedBatches.Page batchesAfter(ReadBatches request) {
    var handle = request.checkpoint();
    use(handle);
    var replica = replicaOf(handle);
    var lastBatch = replica.stored().lastBatch();
    var page = replica.batchesAfter(request.after(), request.maxBytes());
    if (page.batches().isEmpty() && lastBatch > request.after().batch()) {
      close(handle);
      throw new IllegalStateException(
          "the writes since the checkpoint were not retained. If this repeats, enlarge the disk of"
              + " that node, or raise pekko-raft.event-store.copy-rate");
    }
    // A very large batch may fit into a message only if it is alone.
    var earlier = page.batches().subList(0, Math.max(0, page.batches().size() - 1));
    var isTooLarge = !earlier.isEmpty() && bytesOf(page) > request.maxBytes() * 3L / 2;
    return isTooLarge
        ? replica.batchesAfter(request.after(), earlier.stream().mapToInt(Mutations::size).sum())
        : page;
  }

  static long bytesOf(RetainedBatches.Page page) {
    return page.batches().stream().mapToLong(Mutations::size).sum();
  }

  /** The reader's own disk or the network may be at fault, so only this node's reading counts. */
  void checkMismatch(Mismatch report) {
    var handle = report.checkpoint();
    var file = use(handle).file(report.file()).orElseThrow();
    if (!isSound(handle, file)) {
      giveUp(handle, file);
    }
  }

  private boolean isSound(Handle handle, StoredFile file) {
    var checksum = new CRC32C();
    for (var offset = 0L; offset < file.size(); offset += CheckpointService.READ_BYTES) {
      var length = (int) Math.min(CheckpointService.READ_BYTES, file.size() - offset);
      checksum.update(read(handle, file, offset, length).buffer());
    }
    return (int) checksum.getValue() == file.checksum();
  }

  void close(Handle handle) {
    replicaOf(handle).deleteCheckpoint(handle.id());
  }
}
