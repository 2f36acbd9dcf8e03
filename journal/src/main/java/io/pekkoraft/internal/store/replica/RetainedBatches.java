package io.pekkoraft.internal.store.replica;

import static io.pekkoraft.internal.store.rocksdb.StorageEngine.KeySpace.BATCHES;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * Stores the recent batches of a replica for readers that need each individual change. A batch is a
 * numbered, atomic set of puts and deletes.
 *
 * <p>The replica's data reflects only the latest state, and the Raft log is compacted frequently.
 * However, the archive (the continuous backup) needs every change, and the receiver of a {@link
 * Checkpoint} (a copy of the database's files) needs the changes after the checkpoint in order to
 * catch up. While such a reader exists, each batch is therefore normally also stored here, in the
 * same atomic write as its data. A batch is kept until no reader needs it, or until the retained
 * batches exceed a size limit. {@link BatchRetention} makes these decisions.
 *
 * <p>For example, suppose that the archive ends with batch 900, a checkpoint was created at batch
 * 880, and the replica is at batch 930. Batches 881 to 930 are then retained. When the checkpoint
 * is deleted, batches 881 to 900 are deleted too.
 *
 * <p>Each batch is stored as one key and value:
 *
 * <pre>
 *   batch number (8 bytes)  ->  digest after the batch (8 bytes), offset (8 bytes), mutations
 * </pre>
 *
 * The digest is the running hash of the group's batches. The offset is a running total of the sizes
 * of the earlier values, so the size of all retained batches can be computed from the first and the
 * last batch. This class is not thread-safe.
 */
public final class RetainedBatches {
  private static final int HEADER_BYTES = 2 * Long.BYTES;

  /**
   * The maximum number of batches that are deleted key by key. A larger number of batches is
   * deleted with a single range deletion, so that other writes do not have to wait long.
   */
  private static final int MAX_SINGLE_DELETIONS = 8192;

  private static final long NO_BATCH = Long.MAX_VALUE;

  /**
   * The number of the oldest retained batch, or {@link #NO_BATCH} if no batch is retained. Some
   * later batches can be missing, if no reader needed them when they were stored.
   */
  private long first = NO_BATCH;

  private long last;
  private long firstOffset;
  private long endOffset;

  /**
   * A page of consecutive retained batches. If the next batch is retained, the page contains at
   * least that batch, even if the batch exceeds the requested size limit.
   *
   * @param digest the group's running hash after the last batch of the page. For an empty page,
   *     this is the hash at the requested position
   */
  public record Page(List<Mutations> batches, long digest) {}

  RetainedBatches(StorageEngine engine) {
    try (var handle = engine.handle()) {
      handle.scanBackward(
          BATCHES,
          key(0),
          key(NO_BATCH),
          (key, value) -> {
            last = numberOf(key);
            endOffset = offsetIn(value) + value.length;
            return false;
          });
      beginAt(handle, 0);
    }
  }

  private static byte[] key(long batch) {
    return ByteBuffer.allocate(Long.BYTES).putLong(batch).array();
  }

  private static long numberOf(byte[] key) {
    return ByteBuffer.wrap(key).getLong();
  }

  private static long offsetIn(byte[] value) {
    return ByteBuffer.wrap(value).getLong(Long.BYTES);
  }

  private static Mutations batchIn(byte[] value) {
    return new Mutations(new Bytes(value, HEADER_BYTES, value.length - HEADER_BYTES));
  }

  private void beginAt(StorageEngine.Handle handle, long batch) {
    var found = handle.ceiling(BATCHES, key(batch));
    first = found.map(entry -> numberOf(entry.getKey())).orElse(NO_BATCH);
    firstOffset = found.map(entry -> offsetIn(entry.getValue())).orElse(endOffset);
  }

  long bytes() {
    return endOffset - firstOffset;
  }

  /** Returns true if {@code batch} or any earlier batch is retained. */
  boolean hasAnyThrough(long batch) {
    return first != NO_BATCH && first <= batch;
  }

  /**
   * Retains a batch by adding it to the atomic write {@code changes}.
   *
   * @param fence the state of the group's Raft state machine after the batch, which provides the
   *     batch's number and digest
   */
  void add(Fence fence, Mutations batch, StorageEngine.Changes changes) {
    var value = ByteBuffer.allocate(HEADER_BYTES + batch.size());
    batch.bytes().copyTo(value.putLong(fence.digest()).putLong(endOffset));
    changes.put(BATCHES, key(fence.lastBatch()), value.array());
    last = fence.lastBatch();
    first = Math.min(first, last);
    endOffset += value.capacity();
  }

  /** Deletes the retained batches up to and including {@code batch}. */
  void release(StorageEngine engine, long batch) {
    if (!hasAnyThrough(batch)) {
      return;
    }
    var end = Math.min(batch, last) + 1;
    engine.write(changes -> {
      if (end - first > MAX_SINGLE_DELETIONS) {
        changes.deleteBefore(BATCHES, key(end));
      } else {
        LongStream.range(first, end).forEach(number -> changes.delete(BATCHES, key(number)));
      }
    });
    try (var handle = engine.handle()) {
      beginAt(handle, end);
    }
  }

  /**
   * Returns true if a retained batch up to and including {@code batch} contains a {@link
   * Mutations.WriteMarker}, which marks the end of a write. Such a batch may still hold data that
   * the application has since deleted, so erasing deleted data from the disk must wait until the
   * batch is no longer retained.
   */
  static boolean hasWriteThrough(StorageEngine.Handle handle, long batch) {
    var writeMarkers = new ArrayList<Mutations.WriteMarker>();
    handle.scan(
        BATCHES,
        key(0),
        Optional.of(key(batch + 1)),
        (key, value) -> !writeMarkers.addAll(batchIn(value).writeMarkers()));
    return !writeMarkers.isEmpty();
  }

  static Page read(StorageEngine engine, BatchPosition after, int maxBytes) {
    try (var handle = engine.handle()) {
      return read(handle, after, maxBytes);
    }
  }

  private static Page read(StorageEngine.Handle handle, BatchPosition after, int maxBytes) {
    var batches = new ArrayList<Mutations>();
    var digest = after.digest();
    for (var size = 0; batches.isEmpty() || size < maxBytes; ) {
      var value = handle.get(BATCHES, key(after.batch() + batches.size() + 1)).orElse(null);
      if (value == null) {
        break;
      }
      digest = ByteBuffer.wrap(value).getLong();
      batches.add(batchIn(value));
      size += value.length;
    }
    return new Page(batches, digest);
  }
}
