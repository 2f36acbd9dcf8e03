package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.replica.Mutations;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects the keys that one batch of writes deletes, normally up to a size limit. A deletion may
 * involve more keys than fit into one Raft command, so the caller offers records until the batch is
 * full, and leaves the rest for later batches. A record is one stored key with its value, such as
 * an event or a snapshot. It is deleted together with the dependent keys that the caller offers
 * with it, such as its index entries or the pieces of a large payload.
 */
public final class KeysToDelete {
  private static final int MAX_KEY_BYTES = 32 << 10;

  /**
   * The maximum total size of the values of the collected records. The caller reads these values,
   * so this limits how long a deletion occupies a reader thread.
   */
  private static final int MAX_VALUE_BYTES = 4 << 20;

  private final List<byte[]> keys = new ArrayList<>();
  private int keyBytes;
  private int valueBytes;

  /**
   * True once a record has been rejected. The flag never becomes false again, because the byte
   * counts only grow. No record is therefore accepted after a rejected record.
   */
  private boolean hasMore;

  /**
   * Adds a record and its dependent keys unless the batch is full, and returns true if the record
   * was accepted. The first record is always accepted, even beyond the size limit. Its keys
   * normally fit into one Raft command, because of the limits that applied when the record was
   * written.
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

  /**
   * Counts {@code bytes} toward the size limit, to leave room for other mutations that the deletion
   * of the next record requires.
   */
  void reserve(int bytes) {
    keyBytes += bytes;
  }

  /**
   * Returns true if a record was rejected because the batch was full, so that another batch is
   * needed.
   */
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
