package io.pekkoraft.internal.admin.archive;

/**
 * The hashes of the keys that segments have changed, each with the hash of its last entry: a table
 * with linear probing, which needs a third of the memory of a map. It covers one of several parts
 * of the keys. Not thread-safe.
 */
final class ChangedKeys {
  /** The entry of a key that does not exist. No hash has this value. */
  static final long ABSENT = 0;

  /** For each key, when the table is half full. */
  static final int BYTES_PER_KEY = 4 * Long.BYTES;

  private final int part;
  private final int parts;
  private final int maxKeys;

  /** Pairs of key and entry. */
  private long[] table = new long[32];

  private int size;

  static final class TooMany extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  ChangedKeys(int part, int parts, int maxKeys) {
    this.part = part;
    this.parts = parts;
    this.maxKeys = maxKeys;
  }

  boolean covers(long key) {
    return (key >>> Integer.SIZE) % parts == part;
  }

  boolean isUnchanged(long key) {
    return covers(key) && table[slotOf(key)] != key;
  }

  /**
   * Returns the former entry.
   *
   * @throws TooMany if the table is full
   */
  long put(long key, long entry) {
    if (table[slotOf(key)] != key) {
      if (++size > maxKeys) {
        throw new TooMany();
      } else if (4 * size > table.length) {
        grow();
      }
    }
    var slot = slotOf(key);
    var former = table[slot + 1];
    table[slot] = key;
    table[slot + 1] = entry;
    return former;
  }

  private void grow() {
    var former = table;
    table = new long[2 * former.length];
    for (var slot = 0; slot < former.length; slot += 2) {
      if (former[slot] != ABSENT) {
        System.arraycopy(former, slot, table, slotOf(former[slot]), 2);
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
