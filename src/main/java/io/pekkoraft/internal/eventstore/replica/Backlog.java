package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Keeps committed batches on this node's disk until a slower reader has fetched them. A node has
 * two: one for the continuous archive, and one inside the {@link CopyBacklog}, for replicas that
 * are copied to other nodes.
 *
 * <p>The Raft log has the same batches, but it could not be compacted during an outage of the
 * archive. So each replica stores a batch here, in the same atomic write as its data, and any
 * replica can provide it after a failover. Example: the archive ends with batch 900, and the group
 * is at 930. The backlog has 901 to 930, and deletes them when the node has seen them archived.
 *
 * <p>A backlog that exceeds its limit is dropped as a whole, so that it can't fill the disk. Its
 * reader must then start again from a full copy of the data. Guarded by the monitor of its {@link
 * Database}.
 *
 * <pre>
 *   group id (8 bytes), batch number (8 bytes)  ->  digest after the batch (8 bytes), mutations
 * </pre>
 */
public final class Backlog {
  /** The key range of the archive's backlog in the storage engine. */
  static final int RANGE = Integer.MAX_VALUE - 1;

  /** Bounds the time for which a release delays the writes. */
  private static final int MAX_RELEASED_BYTES = 256 << 10;

  private final int range;
  private final LongSupplier limit;

  /**
   * The lowest and highest kept batch of each group id. Batches in between are missing if the
   * replica has skipped them by installing a copy.
   */
  private final Map<Long, Span> spans = new TreeMap<>();

  /** The size of all kept values. */
  private long bytes;

  private record Span(long first, long last) {}

  /**
   * Consecutive batches. Whatever its limit, a page is empty only if the next batch is not kept.
   *
   * @param digest after the last of them
   */
  public record Page(List<Mutations> batches, long digest) {}

  /**
   * @param limit in bytes; nothing is kept unless it is positive
   */
  Backlog(int range, LongSupplier limit) {
    this.range = range;
    this.limit = limit;
  }

  private static byte[] key(long group, long batch) {
    return ByteBuffer.allocate(2 * Long.BYTES).putLong(group).putLong(batch).array();
  }

  private static long batchOf(byte[] key) {
    return ByteBuffer.wrap(key).getLong(Long.BYTES);
  }

  void load(StorageEngine store) {
    store.forEach(range, this::found);
  }

  /** Counts a batch that was kept before the store was opened. */
  void found(byte[] key, byte[] value) {
    count(ByteBuffer.wrap(key).getLong(), batchOf(key), value.length);
  }

  int range() {
    return range;
  }

  /** Returns false for a batch that an earlier replica on this node has stored. */
  private boolean count(long group, long batch, int size) {
    var span = spans.getOrDefault(group, new Span(batch, 0));
    if (batch <= span.last()) {
      return false;
    }
    spans.put(group, new Span(span.first(), batch));
    bytes += size;
    return true;
  }

  void add(BatchQueue.Queued batch, StorageEngine.Changes changes) {
    var group = batch.source().group().value();
    var size = Long.BYTES + batch.mutations().size();
    if (limit.getAsLong() > 0 && count(group, batch.fence().lastBatch(), size)) {
      var value = ByteBuffer.allocate(size).putLong(batch.fence().digest());
      batch.mutations().bytes().copyTo(value);
      changes.put(range, key(group, batch.fence().lastBatch()), value.array());
    }
  }

  /**
   * Forgets all batches if they exceed the limit. If it returns true, the caller must delete their
   * keys.
   */
  boolean clearIfTooLarge() {
    if (bytes == 0 || bytes <= limit.getAsLong()) {
      return false;
    }
    spans.clear();
    bytes = 0;
    return true;
  }

  /**
   * Deletes some archived batches, and returns their size; 0 if none is left.
   *
   * @param archived the last archived batch of each group id. Other ids are no longer in use
   */
  long releaseSome(StorageEngine store, Map<Long, Long> archived) {
    var before = bytes;
    for (var entry : spans.entrySet()) {
      long group = entry.getKey();
      var span = entry.getValue();
      var end = Math.min(span.last(), archived.getOrDefault(group, span.last())) + 1;
      if (span.first() < end && bytes == before) {
        var keys = new ArrayList<byte[]>();
        try (var view = store.view()) {
          view.scan(
              range,
              key(group, span.first()),
              Optional.of(key(group, end)),
              (key, value) -> {
                keys.add(key);
                bytes -= value.length;
                return before - bytes < MAX_RELEASED_BYTES;
              });
        }
        store.write(changes -> keys.forEach(key -> changes.delete(range, key)));
        entry.setValue(
            new Span(keys.isEmpty() ? end : batchOf(keys.get(keys.size() - 1)) + 1, span.last()));
      }
    }
    return before - bytes;
  }

  /**
   * Returns a thread-safe test of whether all writes that are kept now have left the backlog. An
   * erasure waits for that, because they may have deleted payloads. Batches without a write don't
   * count.
   */
  Predicate<StorageEngine> releaseOfKeptWrites() {
    var kept = Map.copyOf(spans);
    return store ->
        kept.keySet().stream().noneMatch(group -> hasWrite(store, group, kept.get(group)));
  }

  private boolean hasWrite(StorageEngine store, long group, Span span) {
    var stamps = new ArrayList<Mutations.Stamp>();
    try (var view = store.view()) {
      view.scan(
          range,
          key(group, span.first()),
          Optional.of(key(group, span.last() + 1)),
          (key, value) -> !stamps.addAll(batchIn(value).stamps()));
    }
    return !stamps.isEmpty();
  }

  private static Mutations batchIn(byte[] value) {
    return new Mutations(new Bytes(value, Long.BYTES, value.length - Long.BYTES));
  }

  static Page read(StorageEngine.View view, int range, BatchPosition after, int maxBytes) {
    var batches = new ArrayList<Mutations>();
    var digest = after.digest();
    for (var size = 0; batches.isEmpty() || size < maxBytes; ) {
      var value =
          view.get(range, key(after.group(), after.batch() + batches.size() + 1)).orElse(null);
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
