package io.pekkoraft.internal.archive;

import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.placement.Placement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/**
 * A small summary of all keys and values of a store, which the {@link Drill} compares.
 *
 * <p>An ordinary hash would need the keys in their order, but segments change them in any order. So
 * this class adds up a hash of each key with its value: to overwrite a key, it subtracts the old
 * hash and adds the new one. The keys of each group are divided into 256 buckets by their hash, so
 * that a part of them can be compared alone. Not thread-safe.
 */
final class Fingerprint {
  static final int BUCKETS = 256;

  private final GroupLayout layout;

  /** Only fingerprints with the same seed can be compared. */
  private final long seed;

  /** The number of keys, by group and bucket. */
  private final long[][] keys;

  /** The sum of their hashes, by group and bucket. */
  private final long[][] sums;

  private final CRC32 low = new CRC32();
  private final CRC32C high = new CRC32C();

  Fingerprint(GroupLayout layout, long seed) {
    this.layout = layout;
    this.seed = seed;
    this.keys = new long[layout.count()][BUCKETS];
    this.sums = new long[layout.count()][BUCKETS];
  }

  Fingerprint emptyCopy() {
    return new Fingerprint(layout, seed);
  }

  static int bucketOf(long keyHash) {
    return (int) ((keyHash >>> Integer.SIZE) % BUCKETS);
  }

  /**
   * Adds keys that it does not have yet.
   *
   * @param isWanted gets the hash of each key
   */
  void add(int group, Mutations puts, LongPredicate isWanted) {
    puts.forEach(
        (key, value) -> {
          var hash = hash(seed + group, key);
          if (isWanted.test(hash)) {
            replace(group, hash, ChangedKeys.ABSENT, hash(hash, value));
          }
        },
        key -> {});
  }

  /** Applies puts and deletes. They replace only keys that have come through this method. */
  void apply(int group, Mutations changes, ChangedKeys changed) {
    changes.forEach(
        (key, value) -> {
          var hash = hash(seed + group, key);
          change(group, hash, hash(hash, value), changed);
        },
        key -> change(group, hash(seed + group, key), ChangedKeys.ABSENT, changed));
  }

  private void change(int group, long key, long entry, ChangedKeys changed) {
    if (changed.covers(key)) {
      replace(group, key, changed.put(key, entry), entry);
    }
  }

  private void replace(int group, long key, long before, long after) {
    sums[group][bucketOf(key)] += after - before;
    keys[group][bucketOf(key)] +=
        (after == ChangedKeys.ABSENT ? 0 : 1) - (before == ChangedKeys.ABSENT ? 0 : 1);
  }

  /**
   * A fast hash of 64 bits that is never 0. It joins two different CRCs, which the processor
   * computes in hardware. CRCs are linear, so errors could cancel out in a sum; the finalizer of
   * SplitMix64 prevents that.
   */
  private long hash(long salt, byte[] bytes) {
    low.reset();
    low.update(bytes);
    high.reset();
    high.update(bytes);
    var hash = mix(mix(salt + bytes.length) ^ (high.getValue() << Integer.SIZE | low.getValue()));
    return hash == 0 ? 1 : hash;
  }

  private static long mix(long value) {
    var mixed = (value ^ value >>> 30) * 0xbf58476d1ce4e5b9L;
    mixed = (mixed ^ mixed >>> 27) * 0x94d049bb133111ebL;
    return mixed ^ mixed >>> 31;
  }

  /**
   * Describes each group that differs in the buckets from {@code from} to {@code to}, exclusive.
   */
  List<String> differencesFrom(Fingerprint store, int from, int to) {
    var differences = new ArrayList<String>();
    for (var group = 0; group < keys.length; group++) {
      var missing =
          Arrays.stream(store.keys[group], from, to).sum()
              - Arrays.stream(keys[group], from, to).sum();
      var name = Placement.groupName(group);
      if (missing != 0) {
        differences.add(name + (missing > 0 ? " lacks keys" : " has further keys"));
      } else if (!Arrays.equals(sums[group], from, to, store.sums[group], from, to)) {
        differences.add(name + " has other keys or values");
      }
    }
    return differences;
  }
}
