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
 * Handles the requests that {@link CheckpointService} receives for the checkpoints on this node. A
 * checkpoint consists of the files of a replica's database as of one batch of writes. Its reader is
 * either a node that copies the replica, or a backup.
 *
 * <p>A checkpoint is deleted when its lease expires, and each use of the checkpoint renews the
 * lease (see {@link CheckpointLeases}). If a checkpoint can no longer serve its reader, for example
 * because one of its files is corrupt, this class deletes the checkpoint. To continue, the reader
 * must then open a new one.
 *
 * <p>This class is thread-safe. Its methods block on disk I/O.
 */
final class CheckpointHolder {
  private final NodeStore store;
  private final Consumer<Consumer<CheckpointLeases>> withLeases;

  /** Identifies a checkpoint uniquely across all nodes. */
  record Handle(String group, PeerId peer, long id, Purpose purpose) {
    static Handle of(Checkpoint checkpoint) {
      return new Handle(
          checkpoint.group(), checkpoint.peer(), checkpoint.id(), checkpoint.purpose());
    }
  }

  /**
   * A request to open a checkpoint of the replica that belongs to {@code peer}.
   *
   * @param earlier the id of a checkpoint that the reader opened before and wants to continue with.
   *     If the id is empty, or that checkpoint no longer exists, a new checkpoint is created
   */
  record Open(String group, PeerId peer, Purpose purpose, Optional<Long> earlier) {}

  record Read(Handle checkpoint, String file, long offset, int length) {}

  record ReadBatches(Handle checkpoint, BatchPosition after, int maxBytes) {}

  record Mismatch(Handle checkpoint, String file) {}

  /**
   * Creates the holder for the checkpoints of all replicas in {@code store}.
   *
   * @param withLeases runs an action in the actor that owns the {@link CheckpointLeases}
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
    // Always start with the short lease. If the reply to this request is lost, no reader will ever
    // close the new checkpoint. A node that copies the replica gets a longer lease with its next
    // request.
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
            .orElseThrow(() ->
                new IllegalStateException(
                    "the checkpoint (the database snapshot that is being copied) no longer"
                        + " exists, because it was not read for too long, or because of a"
                        + " restart, an erasure, a full disk or damaged data on its node"));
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

  /**
   * Reads part of a checkpoint file, and deletes the checkpoint if the read fails. A node that
   * copies the replica keeps retrying with the same checkpoint, so it would otherwise request an
   * unreadable disk sector forever.
   */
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
    // The checkpoint's table (SST) files are hard links to files of the replica's database. Verify
    // the file there too, because the replica may still use it.
    replicaOf(handle).files().verify(file);
  }

  /**
   * Returns a page of the batches that the replica has applied after the requested position. An
   * empty page means that the replica has applied no later batch.
   *
   * @throws IllegalStateException if the checkpoint no longer exists, or the replica has not
   *     retained the requested batches
   */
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
              + " the node from which the data is copied, or raise pekko-raft.event-store.copy-rate"
              + " on the receiving node");
    }
    // If the page has several batches and exceeds maxBytes by more than half, leave out at least
    // the last batch, because a very large batch may fit into a message only on its own.
    var earlier = page.batches().subList(0, Math.max(0, page.batches().size() - 1));
    var isTooLarge = !earlier.isEmpty() && bytesOf(page) > request.maxBytes() * 3L / 2;
    return isTooLarge
        ? replica.batchesAfter(request.after(), earlier.stream().mapToInt(Mutations::size).sum())
        : page;
  }

  static long bytesOf(RetainedBatches.Page page) {
    return page.batches().stream().mapToLong(Mutations::size).sum();
  }

  /**
   * Handles a reader's report that a file has a wrong checksum. The reader's own disk or the
   * network may be at fault, so this method reads the file again locally, and deletes the
   * checkpoint only if that check fails too.
   */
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
