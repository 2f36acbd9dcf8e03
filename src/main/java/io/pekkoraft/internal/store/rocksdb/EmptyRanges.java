package io.pekkoraft.internal.store.rocksdb;

import java.util.Arrays;
import java.util.Comparator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Remembers ranges of a database that have only deleted keys, so that scans can jump over them.
 * Thread-safe.
 *
 * <p>A deleted key stays as a tombstone until a compaction, and an iterator passes each one. An
 * index on "last seen" whose 2 000 rows were updated a million times has its live entries behind
 * hundreds of thousands of tombstones, so each read of its first page takes up to 100 ms. With this
 * class, one scan passes them, and the next passes only those that are new.
 *
 * <p>A wrong range would hide keys. So each is first <em>watched</em>: from then on, a put cuts it
 * before the key can be read. It is <em>proven</em> by a scan whose snapshot has all writes that
 * began before the watch, and only snapshots at least as new as that one jump over it.
 */
final class EmptyRanges {
  private static final int MAX_RANGES = 1024;
  private static final long UNPROVEN = Long.MAX_VALUE;

  /** By their first keys. They do not overlap. */
  private final NavigableMap<byte[], Range> ranges = new TreeMap<>(Arrays::compareUnsigned);

  private long writesBegun;
  private int writesUnderWay;

  /** All writes up to this number have ended. */
  private long writesEnded;

  private long uses;

  /** A snapshot has all writes up to the first number, and none after the second. */
  record Age(long atLeast, long atMost) {}

  /** Keys from {@code from} up to but not including {@code to}, and the direction of their scan. */
  record Span(byte[] from, byte[] to, boolean isBackward) {
    boolean isEmpty() {
      return Arrays.compareUnsigned(from, to) >= 0;
    }

    /** What a scan has left when it has visited a key. */
    Span after(byte[] key) {
      return isBackward ? new Span(from, key, true) : new Span(next(key), to, false);
    }

    /** What a scan has passed when it arrives at a key, which may lie beyond the span. */
    Span before(byte[] key) {
      return isBackward
          ? new Span(higher(from, next(key)), to, true)
          : new Span(from, lower(to, key), false);
    }
  }

  /** A put cuts off the side that is far from where its scan began. */
  static final class Range {
    private Span span;
    private final long watchedSince;
    private long provenAt = UNPROVEN;
    private long lastUse;

    private Range(Span span, long watchedSince) {
      this.span = span;
      this.watchedSince = watchedSince;
    }
  }

  /** Precedes each write. If the result is false, the write need not report its puts. */
  synchronized boolean beginWrite() {
    writesBegun++;
    writesUnderWay++;
    return !ranges.isEmpty();
  }

  /** Precedes the write of the key. */
  synchronized void put(byte[] key) {
    var range = rangeAt(new Span(key, next(key), false));
    if (range != null) {
      resize(range, range.span.before(key));
    }
  }

  /** Precedes a write whose keys are unknown. */
  synchronized void clear() {
    ranges.clear();
  }

  synchronized void endWrite() {
    if (--writesUnderWay == 0) {
      writesEnded = writesBegun;
    }
  }

  /** Read it before a snapshot is taken, for its {@link Age#atLeast}. */
  synchronized long writesEnded() {
    return writesEnded;
  }

  /** Read it after a snapshot is taken, for its {@link Age#atMost}. */
  synchronized long writesBegun() {
    return writesBegun;
  }

  /** The rest of a scan behind the proven ranges at its beginning; empty if there are none. */
  synchronized Optional<Span> jump(Span scan, Age snapshot) {
    var rest = scan;
    for (var range = rangeAt(rest);
        range != null && range.provenAt <= snapshot.atLeast;
        range = rangeAt(rest)) {
      range.lastUse = ++uses;
      rest =
          scan.isBackward
              ? new Span(scan.from, range.span.from, true)
              : new Span(range.span.to, scan.to, false);
    }
    return rest == scan ? Optional.empty() : Optional.of(rest);
  }

  /** Returns the range with which a scan begins. Unless there is one, it begins to watch one. */
  synchronized Range watch(Span scan) {
    var range = rangeAt(scan);
    if (range == null) {
      if (ranges.size() >= MAX_RANGES) {
        remove(ranges.values().stream().min(Comparator.comparing(it -> it.lastUse)).orElseThrow());
      }
      var neighbor =
          valueOf(scan.isBackward ? ranges.lowerEntry(scan.to) : ranges.higherEntry(scan.from));
      var span = scan;
      if (neighbor != null) {
        span =
            scan.isBackward
                ? new Span(higher(scan.from, neighbor.span.to), scan.to, true)
                : new Span(scan.from, lower(scan.to, neighbor.span.from), false);
      }
      range = new Range(span, writesBegun);
      ranges.put(span.from, range);
    }
    range.lastUse = ++uses;
    return range;
  }

  /** Reports that a scan has found no key in a span that begins within a watched range. */
  synchronized void passed(Range range, Span empty, Age snapshot) {
    if (ranges.get(range.span.from) != range || range.provenAt != UNPROVEN) {
      return;
    }
    var common =
        new Span(
            higher(range.span.from, empty.from), lower(range.span.to, empty.to), empty.isBackward);
    resize(range, common);
    if (!common.isEmpty() && range.watchedSince <= snapshot.atLeast) {
      range.provenAt = snapshot.atMost;
      joinPredecessors(range);
    }
  }

  /**
   * A run of tombstones that grows would become a chain of ranges. The newest stays apart, or the
   * scans with a slightly older snapshot could use none of them.
   */
  private void joinPredecessors(Range newest) {
    var second = provenPredecessor(newest);
    var first = second == null ? null : provenPredecessor(second);
    if (first != null) {
      var from = lower(first.span.from, second.span.from);
      var joined = new Span(from, higher(first.span.to, second.span.to), newest.span.isBackward);
      remove(second);
      resize(first, joined);
      first.provenAt = Math.max(first.provenAt, second.provenAt);
    }
  }

  /** The adjacent range that a scan passes before this one. */
  private @Nullable Range provenPredecessor(Range range) {
    var span = range.span;
    var other = span.isBackward ? ranges.get(span.to) : valueOf(ranges.lowerEntry(span.from));
    var isAdjacent = other != null && (span.isBackward || Arrays.equals(other.span.to, span.from));
    return isAdjacent && other.provenAt != UNPROVEN ? other : null;
  }

  /** The range that has the first key which a scan would visit. */
  private @Nullable Range rangeAt(Span scan) {
    var range =
        valueOf(scan.isBackward ? ranges.lowerEntry(scan.to) : ranges.floorEntry(scan.from));
    if (range == null || scan.isEmpty()) {
      return null;
    }
    var reaches =
        scan.isBackward
            ? Arrays.compareUnsigned(range.span.to, scan.to) >= 0
            : Arrays.compareUnsigned(range.span.to, scan.from) > 0;
    return reaches ? range : null;
  }

  private void resize(Range range, Span span) {
    remove(range);
    range.span = span;
    if (!span.isEmpty()) {
      ranges.put(span.from, range);
    }
  }

  private void remove(Range range) {
    ranges.remove(range.span.from);
  }

  private static @Nullable Range valueOf(Map.@Nullable Entry<byte[], Range> entry) {
    return entry == null ? null : entry.getValue();
  }

  private static byte[] next(byte[] key) {
    return Arrays.copyOf(key, key.length + 1);
  }

  private static byte[] lower(byte[] one, byte[] other) {
    return Arrays.compareUnsigned(one, other) <= 0 ? one : other;
  }

  private static byte[] higher(byte[] one, byte[] other) {
    return Arrays.compareUnsigned(one, other) >= 0 ? one : other;
  }
}
