package io.pekkoraft.testkit;

import io.pekkoraft.ReadConsistency;
import java.util.TreeMap;

/**
 * Records when writes were acknowledged. Some reads may miss recent writes ({@link
 * ReadConsistency.Stale}, {@link ReadConsistency.AtLeast}); this class computes which writes such a
 * read must still see.
 */
final class AcknowledgedWrites {
  /** A lower bound for the rate of the clock by which a peer measures the age of its state. */
  private static final double MIN_CLOCK_RATE = 0.9;

  /** The highest acknowledged index at each virtual time, in nanoseconds. */
  private final TreeMap<Long, Long> byTime = new TreeMap<>();

  /**
   * A client receives the acknowledgement of the write at {@code index}.
   *
   * @param now in virtual nanoseconds
   */
  void add(long now, long index) {
    byTime.merge(now, Math.max(index, latestAt(now)), Math::max);
  }

  /** The highest index that was acknowledged at or before {@code time}. */
  private long latestAt(long time) {
    var last = byTime.floorEntry(time);
    return last == null ? 0 : last.getValue();
  }

  /** The index up to which a read that is sent at {@code now} must see all writes. */
  long needed(ReadConsistency consistency, long now) {
    if (consistency instanceof ReadConsistency.AtLeast atLeast) {
      return atLeast.index().value();
    }
    var stale = ((ReadConsistency.Stale) consistency).atMost();
    return latestAt(now - (long) (stale.toNanos() / MIN_CLOCK_RATE));
  }

  /** The highest index that was acknowledged. */
  long latest() {
    return byTime.isEmpty() ? 0 : byTime.lastEntry().getValue();
  }

  /** Whether reads with this consistency may miss acknowledged writes. */
  static boolean mayMissWrites(ReadConsistency consistency) {
    return consistency instanceof ReadConsistency.Stale
        || consistency instanceof ReadConsistency.AtLeast;
  }
}
