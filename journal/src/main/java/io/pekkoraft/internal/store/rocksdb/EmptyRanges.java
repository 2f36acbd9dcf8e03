package io.pekkoraft.internal.store.rocksdb;

import java.util.Arrays;
import java.util.Comparator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the key ranges of a database that contain only deleted keys, so that a {@link
 * JumpingScan} can skip them.
 *
 * <p>A deleted key remains in RocksDB as a tombstone until a compaction removes it, and an iterator
 * has to step over each tombstone. For example, consider an index on a "last seen" field whose
 * 2,000 rows have been updated a million times. Its live entries come after hundreds of thousands
 * of tombstones, so each read of its first page takes up to 100 ms. With this class, one scan steps
 * over these tombstones, and later scans can jump over them.
 *
 * <p>A range that was wrongly recorded as empty would hide keys, so a range goes through two
 * stages. First it is <em>watched</em>: a write that starts afterwards and puts a key into the
 * range shrinks the range before the new key becomes readable. Then it is <em>proven</em> by a scan
 * that finds no key in it, provided that the scan's snapshot includes all writes that started
 * before the range was watched. A scan skips a proven range only if its snapshot is at least as new
 * as the snapshot of the proof.
 *
 * <p>Writes are numbered in the order in which they start. This class is thread-safe.
 */
final class EmptyRanges {
  private static final int MAX_RANGES = 1024;
  private static final long UNPROVEN = Long.MAX_VALUE;

  /** The watched and proven ranges, keyed by their first key. The ranges do not overlap. */
  private final NavigableMap<byte[], Range> ranges = new TreeMap<>(Arrays::compareUnsigned);

  private long writesBegun;
  private int writesUnderWay;

  /** A write number such that all writes up to and including this number have completed. */
  private long writesEnded;

  private long uses;

  /**
   * Bounds on which writes a RocksDB snapshot includes. The snapshot includes all writes with
   * numbers up to {@code atLeast}, and no write with a number above {@code atMost}.
   */
  record Age(long atLeast, long atMost) {}

  /**
   * The keys from {@code from} up to but not including {@code to}, together with the direction in
   * which they are scanned.
   */
  record Span(byte[] from, byte[] to, boolean isBackward) {
    boolean isEmpty() {
      return Arrays.compareUnsigned(from, to) >= 0;
    }

    /**
     * Returns the part of this span that remains to be scanned after the scan has visited {@code
     * key}.
     */
    Span after(byte[] key) {
      return isBackward ? new Span(from, key, true) : new Span(next(key), to, false);
    }

    /**
     * Returns the part of this span that a scan passes before it reaches {@code key}. The key may
     * be beyond the end of the span.
     */
    Span before(byte[] key) {
      return isBackward
          ? new Span(higher(from, next(key)), to, true)
          : new Span(from, lower(to, key), false);
    }
  }

  /**
   * A key range that is watched, and possibly proven to be empty. A put into the range shrinks it
   * to the part that comes before the new key, in the scan direction of its {@link Span}.
   */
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

  /**
   * Registers the start of a write, and must be called before each write. Returns true if the write
   * must report its puts to {@link #put}, or false if there are currently no ranges.
   */
  synchronized boolean beginWrite() {
    writesBegun++;
    writesUnderWay++;
    return !ranges.isEmpty();
  }

  /**
   * Shrinks the range that contains {@code key}, if any, so that it excludes the key. Must be
   * called before the key is written.
   */
  synchronized void put(byte[] key) {
    var range = rangeAt(new Span(key, next(key), false));
    if (range != null) {
      resize(range, range.span.before(key));
    }
  }

  /**
   * Forgets all ranges. A write whose keys are unknown, such as the ingestion of a table file, must
   * call this method after {@link #beginWrite} and before it adds its keys.
   */
  synchronized void clear() {
    ranges.clear();
  }

  synchronized void endWrite() {
    if (--writesUnderWay == 0) {
      writesEnded = writesBegun;
    }
  }

  /**
   * Returns a write number up to which all writes have completed. Call this method before taking a
   * snapshot, to obtain the snapshot's {@link Age#atLeast}.
   */
  synchronized long writesEnded() {
    return writesEnded;
  }

  /**
   * Returns the number of the last write that has started. Call this method after taking a
   * snapshot, to obtain the snapshot's {@link Age#atMost}.
   */
  synchronized long writesBegun() {
    return writesBegun;
  }

  /**
   * Skips the proven ranges at the start of a scan, and returns the span that remains to be
   * scanned. Returns empty if the scan does not start in a proven range that is valid for the given
   * snapshot.
   */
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

  /**
   * Returns the range in which a scan starts. If there is no such range, this method starts
   * watching a new range, which extends from the start of the scan to the next existing range or to
   * the end of the scan.
   */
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

  /**
   * Reports that a scan has found no key in the span {@code empty}, which starts within a watched
   * range. The range shrinks to its intersection with that span, and is removed if that is empty.
   * Otherwise it becomes proven if the scan's snapshot is known to include all writes that started
   * before the range was watched. Does nothing if the range has been removed or is already proven.
   */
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
   * Merges the two adjacent proven ranges that precede a newly proven range, if they exist. Without
   * merging, a growing run of tombstones would become a long chain of ranges.
   *
   * <p>The newly proven range is not included in the merge. A merged range can be skipped only by
   * scans whose snapshot is at least as new as the proofs of all its parts. Running scans may have
   * snapshots that are older than the newest proof. If the newest range were merged too, these
   * scans could no longer skip the older ranges.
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

  /**
   * Returns the adjacent proven range that a scan passes immediately before {@code range}, or null
   * if there is no such range.
   */
  private @Nullable Range provenPredecessor(Range range) {
    var span = range.span;
    var other = span.isBackward ? ranges.get(span.to) : valueOf(ranges.lowerEntry(span.from));
    var isAdjacent = other != null && (span.isBackward || Arrays.equals(other.span.to, span.from));
    return isAdjacent && other.provenAt != UNPROVEN ? other : null;
  }

  /**
   * Returns the range that contains the position at which a scan starts, or null if there is no
   * such range.
   */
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
