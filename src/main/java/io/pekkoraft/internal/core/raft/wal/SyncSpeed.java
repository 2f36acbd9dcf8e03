package io.pekkoraft.internal.core.raft.wal;

import java.util.concurrent.TimeUnit;

/**
 * Determines from the durations of recent syncs whether the journal's disk is slow. While the disk
 * is slow, {@link GroupCommit} moves its writes to a dedicated thread, so that they do not delay
 * actors. Only one thread at a time may record durations, but any thread may call {@link #isSlow}.
 */
final class SyncSpeed {
  /** The disk counts as slow while the moving average of the sync durations exceeds this value. */
  private static final long SLOW_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

  /**
   * The cap on the duration that a single sync contributes to the average. Even a fast disk
   * occasionally needs many milliseconds for a sync, and without the cap, one such sync would make
   * the disk count as slow for dozens of syncs.
   */
  private static final long MAX_COUNTED_NANOS = 4 * SLOW_NANOS;

  /** The approximate number of recent syncs that the moving average covers. */
  private static final int WINDOW_SYNCS = 16;

  /** The exponential moving average of the sync durations. */
  private volatile long averageNanos;

  /** Records how long it took to append and sync one batch of journal writes. */
  void record(long nanos) {
    averageNanos += (Math.min(nanos, MAX_COUNTED_NANOS) - averageNanos) / WINDOW_SYNCS;
  }

  boolean isSlow() {
    return averageNanos > SLOW_NANOS;
  }
}
