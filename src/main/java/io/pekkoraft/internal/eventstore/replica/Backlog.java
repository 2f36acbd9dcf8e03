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
 * The batches that this node keeps until the archive has them, or in a {@link CopyBacklog}. They
 * are written atomically with the data, so they survive what the data survives. The backlog is
 * dropped before it could fill the disk. Guarded by the monitor of its {@link Database}.
 *
 * <pre>
 *   group id (8 bytes), batch number (8 bytes)  ->  digest after the batch (8 bytes), mutations
 * </pre>
 */
public final class Backlog {
  static final int RANGE = Integer.MAX_VALUE - 1;

  /** Bounds the time for which a release delays the writes. */
  private static final int MAX_RELEASED_BYTES = 256 << 10;

  private final int range;
  private final LongSupplier limit;

  /** The lowest and highest batch of each group id. Those that came in a copy are missing. */
  private final Map<Long, Span> spans = new TreeMap<>();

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

  /** Returns whether the caller must drop the range. */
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
   * Returns a thread-safe test of whether the writes that are kept now have been released. The
   * archive may leave batches without a write.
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
