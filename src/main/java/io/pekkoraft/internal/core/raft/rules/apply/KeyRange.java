package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Keys whose published values a peer lacks. The peer must know them in order to fail only the
 * subscribers that are concerned, but cannot remember every key. It therefore merges similar keys
 * into ranges. A range may include keys that lack nothing, so a subscriber can fail needlessly, but
 * never misses a value silently.
 *
 * @param first the lowest key, inclusive
 * @param last the highest key, inclusive
 * @param index the last command of which a value in this range is missing
 */
public record KeyRange(String first, String last, LogIndex index) {
  /** The most ranges that {@link #merge} returns. Up to this many different keys stay apart. */
  static final int MAX_MERGED = 256;

  static KeyRange of(String key, LogIndex index) {
    return new KeyRange(key, key, index);
  }

  boolean overlaps(Keys keys) {
    return keys.matches(first)
        || (first.compareTo(keys.key()) <= 0 && keys.key().compareTo(last) <= 0);
  }

  /** Returns at most {@link #MAX_MERGED} sorted ranges that cover {@code ranges}. */
  static List<KeyRange> merge(Collection<KeyRange> ranges) {
    var disjoint = new ArrayList<KeyRange>();
    for (KeyRange next : ranges.stream().sorted(Comparator.comparing(KeyRange::first)).toList()) {
      if (!disjoint.isEmpty() && next.first.compareTo(disjoint.getLast().last) <= 0) {
        disjoint.add(disjoint.removeLast().extendedBy(next));
      } else {
        disjoint.add(next);
      }
    }
    BitSet keptGaps = widestGaps(disjoint);
    var merged = new ArrayList<KeyRange>();
    for (var i = 0; i < disjoint.size(); i++) {
      KeyRange next = disjoint.get(i);
      merged.add(i == 0 || keptGaps.get(i) ? next : merged.removeLast().extendedBy(next));
    }
    return List.copyOf(merged);
  }

  /**
   * Returns the positions of the ranges that share the shortest prefix with their predecessor. For
   * example, {@code /pods/1} and {@code /pods/2} are merged before {@code /config} joins them.
   */
  private static BitSet widestGaps(List<KeyRange> sorted) {
    var shared = new int[sorted.size()];
    for (var i = 1; i < shared.length; i++) {
      shared[i] = commonPrefixLength(sorted.get(i - 1).last, sorted.get(i).first);
    }
    var gaps = new BitSet();
    IntStream.range(1, shared.length)
        .boxed()
        // Reversed bits spread the choice evenly among equal gaps.
        .sorted(Comparator.<Integer>comparingInt(i -> shared[i]).thenComparingInt(Integer::reverse))
        .limit(MAX_MERGED - 1)
        .forEach(gaps::set);
    return gaps;
  }

  public static int commonPrefixLength(String one, String other) {
    int limit = Math.min(one.length(), other.length());
    var length = 0;
    while (length < limit && one.charAt(length) == other.charAt(length)) {
      length++;
    }
    return length;
  }

  private KeyRange extendedBy(KeyRange next) {
    return new KeyRange(
        first, next.last.compareTo(last) > 0 ? next.last : last, index.max(next.index));
  }
}
