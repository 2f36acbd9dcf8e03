package io.pekkoraft.internal.archive;

/**
 * The hashes of the keys that segments have changed, each with the hash of its last entry: a table
 * with linear probing, which needs a third of the memory of a map. It covers the buckets of a
 * {@link Fingerprint} from a given one on, as far as they fit. Not thread-safe.
 */
final class ChangedKeys {
  /** The entry of a key that does not exist. No hash has this value. */
  static final long ABSENT = 0;

  /** For each key, when the table is half full. */
  static final int BYTES_PER_KEY = 4 * Long.BYTES;

  private final int firstBucket;
  private final int maxKeys;

  /** Pairs of key and entry. */
  private long[] table = new long[32];

  private int size;
  private int endBucket = Fingerprint.BUCKETS;

  ChangedKeys(int firstBucket, int maxKeys) {
    this.firstBucket = firstBucket;
    this.maxKeys = maxKeys;
  }

  /** The first bucket that it has given up. */
  int endBucket() {
    return endBucket;
  }

  boolean covers(long key) {
    return Fingerprint.bucketOf(key) >= firstBucket && Fingerprint.bucketOf(key) < endBucket;
  }

  boolean isUnchanged(long key) {
    return covers(key) && table[slotOf(key)] != key;
  }

  /** Returns the former entry of a key that it covers. */
  long put(long key, long entry) {
    var slot = slotOf(key);
    var former = table[slot + 1];
    size += table[slot] == key ? 0 : 1;
    table[slot] = key;
    table[slot + 1] = entry;
    while (size > maxKeys) {
      endBucket -= Math.max(1, (endBucket - firstBucket) / 4);
      rebuild(table.length);
    }
    if (4 * size > table.length) {
      rebuild(2 * table.length);
    }
    return former;
  }

  private void rebuild(int length) {
    var former = table;
    table = new long[length];
    size = 0;
    for (var slot = 0; slot < former.length; slot += 2) {
      if (former[slot] != ABSENT && covers(former[slot])) {
        System.arraycopy(former, slot, table, slotOf(former[slot]), 2);
        size++;
      }
    }
  }

  private int slotOf(long key) {
    var mask = table.length - 2;
    var slot = (int) key & mask;
    while (table[slot] != key && table[slot] != ABSENT) {
      slot = (slot + 2) & mask;
    }
    return slot;
  }
}
