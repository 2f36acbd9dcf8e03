package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.replica.Mutations;
import java.util.ArrayList;
import java.util.List;

/** The keys that one batch deletes. A record is deleted together with its index keys or pieces. */
public final class KeysToDelete {
  private static final int MAX_KEY_BYTES = 32 << 10;

  /** Limits the time for which a deletion occupies a reader thread. */
  private static final int MAX_VALUE_BYTES = 4 << 20;

  private final List<byte[]> keys = new ArrayList<>();
  private int keyBytes;
  private int valueBytes;

  /** Never false again, because the sums only grow. So the accepted records have no gaps. */
  private boolean hasMore;

  /**
   * Adds a record, unless the batch is full. The first record is always accepted: its keys have
   * fitted into the batch that wrote them.
   */
  public boolean offer(byte[] key, int valueSize, List<byte[]> dependentKeys) {
    keyBytes += Mutations.OVERHEAD + key.length;
    dependentKeys.forEach(dependent -> keyBytes += Mutations.OVERHEAD + dependent.length);
    valueBytes += valueSize;
    hasMore = !keys.isEmpty() && (keyBytes > MAX_KEY_BYTES || valueBytes > MAX_VALUE_BYTES);
    if (!hasMore) {
      keys.add(key);
      keys.addAll(dependentKeys);
    }
    return !hasMore;
  }

  /** Leaves room for other mutations that the next record needs. */
  void reserve(int bytes) {
    keyBytes += bytes;
  }

  /** Whether a record was not accepted. */
  public boolean hasMore() {
    return hasMore;
  }

  boolean isEmpty() {
    return keys.isEmpty();
  }

  public void deleteIn(MutationBuilder change) {
    keys.forEach(change::delete);
  }
}
