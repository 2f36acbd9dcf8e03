package io.pekkoraft.testkit;

import io.pekkoraft.ReadConsistency;
import java.util.TreeMap;

/**
 * Records when writes were acknowledged. Some reads may miss recent writes ({@link
 * ReadConsistency.Stale}, {@link ReadConsistency.AtLeast}); this class computes which writes such a
 * read must still see.
 */
final class AcknowledgedWrites {
  /**
   * The slowest rate of a peer's clock, relative to virtual time. A peer with a slow clock
   * underestimates the age of its state.
   */
  private static final double MIN_CLOCK_RATE = 0.9;

  /**
   * Maps a virtual time, in nanoseconds, to the highest log index that was acknowledged by then.
   */
  private final TreeMap<Long, Long> highestIndexByTime = new TreeMap<>();

  /**
   * Records that a client has received the acknowledgement of the write at {@code index}.
   *
   * @param nowNanos the current virtual time
   */
  void add(long nowNanos, long index) {
    highestIndexByTime.merge(nowNanos, Math.max(index, highestIndexAt(nowNanos)), Math::max);
  }

  /** The highest index that was acknowledged at or before {@code timeNanos}. */
  private long highestIndexAt(long timeNanos) {
    var last = highestIndexByTime.floorEntry(timeNanos);
    return last == null ? 0 : last.getValue();
  }

  /** The index up to which a read that is sent at {@code nowNanos} must see all writes. */
  long requiredIndex(ReadConsistency consistency, long nowNanos) {
    if (consistency instanceof ReadConsistency.AtLeast atLeast) {
      return atLeast.index().value();
    }
    var maxStaleness = ((ReadConsistency.Stale) consistency).maxStaleness();
    return highestIndexAt(nowNanos - (long) (maxStaleness.toNanos() / MIN_CLOCK_RATE));
  }

  /** The highest index that was acknowledged. */
  long highestIndex() {
    return highestIndexByTime.isEmpty() ? 0 : highestIndexByTime.lastEntry().getValue();
  }

  /** Whether reads with this consistency may miss acknowledged writes. */
  static boolean mayMissWrites(ReadConsistency consistency) {
    return consistency instanceof ReadConsistency.Stale
        || consistency instanceof ReadConsistency.AtLeast;
  }
}
