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
 * The retained batches of a replica. Its data shows only the latest state, and the Raft log is soon
 * compacted. But the archive needs each change, and so does the reader of a {@link Checkpoint},
 * which must catch up afterwards. So a batch is also stored here, in the same atomic write as its
 * data, until no reader needs it.
 *
 * <p>Example: the archive ends with batch 900, a checkpoint was made at 880, and the replica is at
 * 930. The backlog has 881 to 930. When the checkpoint is deleted, it releases 881 to 900.
 *
 * <pre>
 *   batch number (8 bytes)  ->  digest after the batch (8 bytes), offset (8 bytes), mutations
 * </pre>
 *
 * The offset is the size of all earlier values, so the size of the backlog follows from its first
 * and last batch. Not thread-safe.
 */
public final class RetainedBatches {
  private static final int HEADER_BYTES = 2 * Long.BYTES;

  /** More batches are released by one deletion of their range, so that no write waits for long. */
  private static final int MAX_SINGLE_DELETIONS = 8192;

  private static final long NO_BATCH = Long.MAX_VALUE;

  /** The lowest kept batch. Later ones are missing if no reader wanted them at their time. */
  private long first = NO_BATCH;

  private long last;
  private long firstOffset;
  private long endOffset;

  /**
   * Consecutive batches. Whatever its limit, a page is empty only if the next batch is not kept.
   *
   * @param digest after the last of them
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

  /** Whether it keeps this batch or an earlier one. */
  boolean hasAnyThrough(long batch) {
    return first != NO_BATCH && first <= batch;
  }

  /** Keeps the batch that has led to {@code fence}. */
  void add(Fence fence, Mutations batch, StorageEngine.Changes changes) {
    var value = ByteBuffer.allocate(HEADER_BYTES + batch.size());
    batch.bytes().copyTo(value.putLong(fence.digest()).putLong(endOffset));
    changes.put(BATCHES, key(fence.lastBatch()), value.array());
    last = fence.lastBatch();
    first = Math.min(first, last);
    endOffset += value.capacity();
  }

  /** Deletes the batches up to this one. */
  void release(StorageEngine engine, long batch) {
    if (!hasAnyThrough(batch)) {
      return;
    }
    var end = Math.min(batch, last) + 1;
    engine.write(
        changes -> {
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

  /** Whether a kept batch up to this one has a write, and thus maybe a payload. */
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
