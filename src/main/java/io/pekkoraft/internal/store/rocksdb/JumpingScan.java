package io.pekkoraft.internal.store.rocksdb;

import io.pekkoraft.internal.store.rocksdb.EmptyRanges.Age;
import io.pekkoraft.internal.store.rocksdb.EmptyRanges.Span;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A scan that uses and extends the {@link EmptyRanges}. It consults them only when RocksDB has
 * given up in a run of tombstones, so a range without such runs costs what it always does.
 */
final class JumpingScan {
  /** RocksDB passes them in about 0.1 ms. */
  static final int MAX_SKIPPED = 256;

  /** One pass of an iterator over a snapshot. It returns false if it has given up. */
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

  /** Visits the next key, however far away it is, and returns what is left after it. */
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
