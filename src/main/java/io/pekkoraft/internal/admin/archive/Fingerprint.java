package io.pekkoraft.internal.admin.archive;

import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.placement.Placement;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/**
 * The number of keys of each group, and the sum of a hash of each key with its value. A sum does
 * not depend on the order, so a store can be compared without being built. Not thread-safe.
 */
final class Fingerprint {
  private final long[] keys;
  private final long[] sums;
  private final CRC32 low = new CRC32();
  private final CRC32C high = new CRC32C();

  Fingerprint(int groups) {
    this.keys = new long[groups];
    this.sums = new long[groups];
  }

  /**
   * Adds keys that it does not have yet.
   *
   * @param isWanted gets the hash of each key
   */
  void add(int group, Mutations puts, LongPredicate isWanted) {
    puts.forEach(
        (key, value) -> {
          var hash = hash(group, key);
          if (isWanted.test(hash)) {
            replace(group, ChangedKeys.ABSENT, hash(hash, value));
          }
        },
        key -> {});
  }

  /** Applies puts and deletes. They replace only keys that have come through this method. */
  void apply(int group, Mutations changes, ChangedKeys changed) {
    changes.forEach(
        (key, value) -> {
          var hash = hash(group, key);
          change(group, hash, hash(hash, value), changed);
        },
        key -> change(group, hash(group, key), ChangedKeys.ABSENT, changed));
  }

  private void change(int group, long key, long entry, ChangedKeys changed) {
    if (changed.covers(key)) {
      replace(group, changed.put(key, entry), entry);
    }
  }

  private void replace(int group, long before, long after) {
    sums[group] += after - before;
    keys[group] += (after == ChangedKeys.ABSENT ? 0 : 1) - (before == ChangedKeys.ABSENT ? 0 : 1);
  }

  /**
   * Never 0. The processor computes both checksums, and their polynomials have no common factor but
   * one. The finalizer of SplitMix64 then removes their linearity.
   */
  private long hash(long seed, byte[] bytes) {
    low.reset();
    low.update(bytes);
    high.reset();
    high.update(bytes);
    var hash =
        mix(mix(seed + bytes.length) ^ (high.getValue() << Integer.SIZE | low.getValue()) ^ seed);
    return hash == 0 ? 1 : hash;
  }

  private static long mix(long value) {
    var mixed = (value ^ value >>> 30) * 0xbf58476d1ce4e5b9L;
    mixed = (mixed ^ mixed >>> 27) * 0x94d049bb133111ebL;
    return mixed ^ mixed >>> 31;
  }

  List<String> differencesFrom(Fingerprint store) {
    return IntStream.range(0, keys.length)
        .filter(group -> keys[group] != store.keys[group] || sums[group] != store.sums[group])
        .mapToObj(
            group ->
                Placement.groupName(group)
                    + (keys[group] == store.keys[group]
                        ? " has other keys or values"
                        : " has " + keys[group] + " keys instead of " + store.keys[group]))
        .toList();
  }
}
