package io.pekkoraft.testkit;

import io.pekkoraft.ReadConsistency;
import java.util.TreeMap;

/**
 * Records when writes were acknowledged to the {@link Clients} of a simulation. Some reads are
 * allowed to miss recent writes ({@link ReadConsistency.Stale} and {@link
 * ReadConsistency.AtLeast}), so they cannot be checked for linearizability. This class computes
 * which writes such a read must still see. For example, a stale read that tolerates one second of
 * staleness must see a write that was acknowledged two seconds earlier.
 */
final class AcknowledgedWrites {
  /**
   * The slowest rate of a peer's clock that this class allows for, relative to the simulation's
   * virtual time. A peer with a slow clock underestimates the age of its state, so the staleness
   * that a read tolerates is divided by this rate. If a test slows a clock down further, a correct
   * stale read may fail the check.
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

  /**
   * Returns the highest log index that was acknowledged at or before {@code timeNanos}, or 0 if no
   * write was acknowledged by then.
   */
  private long highestIndexAt(long timeNanos) {
    var last = highestIndexByTime.floorEntry(timeNanos);
    return last == null ? 0 : last.getValue();
  }

  /**
   * Returns the log index up to which a read that is sent at {@code nowNanos} must see all writes.
   */
  long requiredIndex(ReadConsistency consistency, long nowNanos) {
    if (consistency instanceof ReadConsistency.AtLeast atLeast) {
      return atLeast.index().value();
    }
    var maxStaleness = ((ReadConsistency.Stale) consistency).maxStaleness();
    return highestIndexAt(nowNanos - (long) (maxStaleness.toNanos() / MIN_CLOCK_RATE));
  }

  /**
   * Returns the highest log index that has been acknowledged, or 0 if no write has been
   * acknowledged.
   */
  long highestIndex() {
    return highestIndexByTime.isEmpty() ? 0 : highestIndexByTime.lastEntry().getValue();
  }

  /** Returns true if reads with this consistency may miss acknowledged writes. */
  static boolean mayMissWrites(ReadConsistency consistency) {
    return consistency instanceof ReadConsistency.Stale
        || consistency instanceof ReadConsistency.AtLeast;
  }
}
