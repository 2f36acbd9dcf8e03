package io.pekkoraft.internal.archive;

/**
 * Remembers which keys the segments have changed since a base backup, so that the {@link Drill}
 * counts only the last value of each. It maps the hash of a key to its <em>entry</em>: the hash of
 * that key with its value. A table with linear probing needs a third of the memory of a {@code
 * HashMap}.
 *
 * <p>The keys may still not fit. So the table covers only a range of the buckets of a {@link
 * Fingerprint}, and drops the last quarter of that range whenever it is full. Example: with room
 * for 800 of 1000 keys, it ends with buckets 0 to 191, and the drill's next pass begins at 192. Not
 * thread-safe.
 */
final class ChangedKeys {
  /** The entry of a key that does not exist. No hash has this value. */
  static final long ABSENT = 0;

  /** For each key, when the table is half full. */
  static final int BYTES_PER_KEY = 4 * Long.BYTES;

  private final int firstBucket;
  private final int maxKeys;

  /**
   * Pairs of key and entry. The length is a power of two, and at most half of the pairs are used.
   */
  private long[] table = new long[32];

  /** The number of keys in the table; at most {@code maxKeys}. */
  private int size;

  /** The end of the covered buckets, exclusive. It only falls. */
  private int endBucket = Fingerprint.BUCKETS;

  ChangedKeys(int firstBucket, int maxKeys) {
    this.firstBucket = firstBucket;
    this.maxKeys = maxKeys;
  }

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
