package io.pekkoraft.internal.core.common.settings;

/**
 * Decides when a peer takes a snapshot, and how much of the log it keeps afterwards (§7).
 *
 * @param maxEntries the number of applied entries after which a snapshot is taken; at least {@code
 *     minEntries}
 * @param maxBytes the number of bytes of applied entries after which a snapshot is taken; at least
 *     1. If a quarter of the last snapshot's size is larger, that quarter is used instead
 * @param minEntries the minimum number of applied entries between two snapshots: 1000, or {@code
 *     maxEntries} if that is lower. This minimum does not apply when the peer has to free memory,
 *     because its log or the memory budget of its node is full
 * @param keepBytes the maximum size in bytes of the entries before the snapshot that stay in the
 *     journal while another peer lacks them, so that this peer does not need the snapshot; at least
 *     0
 */
public record SnapshotPolicy(long maxEntries, long maxBytes, long minEntries, long keepBytes) {
  private static final int SNAPSHOT_SIZE_DIVISOR = 4;
  private static final long FEW_TIMER_BYTES = 1 << 20;
  private static final int LOG_BYTES_PER_TIMER_BYTE = 8;

  public SnapshotPolicy {
    if (maxEntries < 1 || keepBytes < 0) {
      throw new IllegalArgumentException(
          "pekko-raft.snapshots: max-entries must be at least 1, and keep-size at least 0, but"
              + " max-entries = "
              + maxEntries
              + " and keep-size = "
              + keepBytes
              + ".");
    }
  }

  /**
   * The number of entries that a peer has applied since its last snapshot, and their serialized
   * size.
   */
  public record AppliedEntries(long count, long bytes) {}

  /**
   * Whether a snapshot must be taken now.
   *
   * @param lastSnapshotBytes the size of the last snapshot in bytes; 0 if there is none
   * @param mustFreeMemory whether the peer has to free memory
   */
  public boolean isDue(AppliedEntries applied, long lastSnapshotBytes, boolean mustFreeMemory) {
    if (applied.count() < (mustFreeMemory ? 1 : minEntries)) {
      return false;
    }
    return mustFreeMemory
        || applied.count() >= maxEntries
        || applied.bytes() >= Math.max(maxBytes, lastSnapshotBytes / SNAPSHOT_SIZE_DIVISOR);
  }

  /**
   * Whether a snapshot that {@link #isDue} should wait, unless memory is short, because it would
   * write many timers again for few entries. 100 000 timers take about 50 ms of processor time,
   * which a busy group would otherwise spend twice a second on each peer.
   *
   * @param timerBytes the size of the pending timers
   */
  public static boolean waitsForTimers(AppliedEntries applied, long timerBytes) {
    return timerBytes > FEW_TIMER_BYTES && applied.bytes() < LOG_BYTES_PER_TIMER_BYTE * timerBytes;
  }
}
