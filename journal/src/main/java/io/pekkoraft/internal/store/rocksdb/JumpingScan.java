package io.pekkoraft.internal.store.rocksdb;

import io.pekkoraft.internal.store.rocksdb.EmptyRanges.Age;
import io.pekkoraft.internal.store.rocksdb.EmptyRanges.Span;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A scan that skips long runs of tombstones (deleted keys that have not been compacted yet) with
 * the help of {@link EmptyRanges}, and records the new runs that it finds.
 *
 * <p>The scan first lets RocksDB step over at most {@link #MAX_SKIPPED} consecutive tombstones, and
 * consults the known empty ranges only when RocksDB aborts at that limit. A scan over a range
 * without long runs therefore costs no more than an ordinary scan.
 */
final class JumpingScan {
  /**
   * The number of consecutive skipped entries, such as tombstones, after which RocksDB aborts an
   * iteration. Stepping over this many tombstones takes about 0.1 ms.
   */
  static final int MAX_SKIPPED = 256;

  /**
   * Runs one RocksDB iterator over a span (a key range) of the RocksDB snapshot that the scan
   * reads. {@code run} returns false if the iterator aborted after skipping {@code maxSkipped}
   * consecutive entries, such as tombstones.
   */
  interface Pass {
    boolean run(Span span, int maxSkipped, BiPredicate<byte[], byte[]> visitor);
  }

  private final EmptyRanges ranges;
  private final Age snapshot;
  private final Pass pass;
  private final BiPredicate<byte[], byte[]> visitor;
  private byte @Nullable [] lastKey;
  private boolean goesOn = true;

  JumpingScan(EmptyRanges ranges, Age snapshot, Pass pass, BiPredicate<byte[], byte[]> visitor) {
    this.ranges = ranges;
    this.snapshot = snapshot;
    this.pass = pass;
    this.visitor = visitor;
  }

  void run(Span whole) {
    var rest = whole;
    while (goesOn && !rest.isEmpty()) {
      lastKey = null;
      if (pass.run(rest, MAX_SKIPPED, this::visit)) {
        return;
      }
      var stuck = lastKey == null ? rest : rest.after(lastKey);
      rest = ranges.jump(stuck, snapshot).orElseGet(() -> passTombstones(stuck));
    }
  }

  /**
   * Visits the next key, regardless of how many tombstones precede it, and reports the part of the
   * span before that key as empty to {@link EmptyRanges}. Returns the span that remains after that
   * key. If there is no further key, the scan ends.
   */
  private Span passTombstones(Span span) {
    if (span.isEmpty()) {
      return span;
    }
    var watched = ranges.watch(span);
    lastKey = null;
    pass.run(
        span,
        RocksScan.NO_LIMIT,
        (key, value) -> {
          visit(key, value);
          return false;
        });
    ranges.passed(watched, lastKey == null ? span : span.before(lastKey), snapshot);
    goesOn &= lastKey != null;
    return lastKey == null ? span : span.after(lastKey);
  }

  private boolean visit(byte[] key, byte[] value) {
    lastKey = key;
    goesOn = visitor.test(key, value);
    return goesOn;
  }
}
