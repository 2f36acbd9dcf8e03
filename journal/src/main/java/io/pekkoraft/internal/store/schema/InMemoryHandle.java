package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiPredicate;

/**
 * A {@link ReadHandle} that keeps the keys and values of an event group (a Raft group that stores a
 * share of the event store's entities) in a sorted map in memory. Unlike a handle on a real
 * replica, it is not a snapshot: it reflects each {@link #write} immediately. Not thread-safe.
 */
public class InMemoryHandle implements ReadHandle {
  private final NavigableMap<byte[], byte[]> data = new TreeMap<>(Arrays::compareUnsigned);
  private long lastBatch;

  public void write(Mutations batch) {
    batch.forEach(data::put, data::remove);
    lastBatch++;
  }

  @Override
  public long lastBatch() {
    return lastBatch;
  }

  @Override
  public Optional<byte[]> get(byte[] key) {
    return Optional.ofNullable(data.get(key));
  }

  @Override
  public void scan(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
    visit(data.subMap(from, to), visitor);
  }

  @Override
  public void scanBackward(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
    visit(data.subMap(from, true, to, false).descendingMap(), visitor);
  }

  private static void visit(Map<byte[], byte[]> part, BiPredicate<byte[], byte[]> visitor) {
    for (var entry : part.entrySet()) {
      if (!visitor.test(entry.getKey(), entry.getValue())) {
        return;
      }
    }
  }
}
