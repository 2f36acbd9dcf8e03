package io.pekkoraft.internal.core.raft.wal;

import java.util.concurrent.TimeUnit;

/**
 * Tells from the durations of recent syncs whether the disk is slow. One thread at a time may
 * record durations; any thread may call {@link #isSlow}.
 */
final class SyncSpeed {
  /** The disk counts as slow while the moving average exceeds this time. */
  private static final long SLOW_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

  /**
   * A longer sync counts as this long. Even a fast disk has rare syncs of many milliseconds, and a
   * single one would otherwise make the disk count as slow for dozens of syncs.
   */
  private static final long MAX_COUNTED_NANOS = 4 * SLOW_NANOS;

  /** The moving average covers roughly this many syncs. */
  private static final int WINDOW_SYNCS = 16;

  /** The exponential moving average of the durations. */
  private volatile long averageNanos;

  /** Records how long it took to write and sync a batch. */
  void record(long nanos) {
    averageNanos += (Math.min(nanos, MAX_COUNTED_NANOS) - averageNanos) / WINDOW_SYNCS;
  }

  boolean isSlow() {
    return averageNanos > SLOW_NANOS;
  }
}
