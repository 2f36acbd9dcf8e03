package io.pekkoraft;

import java.util.Collection;
import org.apache.pekko.annotation.InternalApi;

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
 * @param keepEntries the number of entries before the snapshot that stay in the log, so that
 *     followers that are slightly behind do not need the snapshot; at least 0. A peer that has to
 *     free memory keeps none of these entries
 */
public record SnapshotPolicy(long maxEntries, long maxBytes, long minEntries, long keepEntries) {
  private static final int SNAPSHOT_SIZE_DIVISOR = 4;

  public SnapshotPolicy {
    if (maxEntries < 1 || maxBytes < 1 || keepEntries < 0) {
      throw new IllegalArgumentException(
          "pekko-raft.snapshots: max-entries and max-size must be at least 1, and keep-entries at"
              + " least 0, but max-size = "
              + maxBytes
              + " bytes, max-entries = "
              + maxEntries
              + " and keep-entries = "
              + keepEntries
              + ".");
    }
  }

  /**
   * The number of entries that a peer has applied since its last snapshot, and their serialized
   * size.
   */
  @InternalApi
  public record AppliedEntries(long count, long bytes) {}

  /**
   * Whether a snapshot must be taken now.
   *
   * @param lastSnapshotBytes the size of the last snapshot in bytes; 0 if there is none
   * @param mustFreeMemory whether the peer has to free memory
   */
  @InternalApi
  public boolean isDue(AppliedEntries applied, long lastSnapshotBytes, boolean mustFreeMemory) {
    if (applied.count() < (mustFreeMemory ? 1 : minEntries)) {
      return false;
    }
    return mustFreeMemory
        || applied.count() >= maxEntries
        || applied.bytes() >= Math.max(maxBytes, lastSnapshotBytes / SNAPSHOT_SIZE_DIVISOR);
  }

  /**
   * The last entry that can be discarded from the log.
   *
   * @param snapshotIndex the last entry that a durable snapshot includes
   * @param neededAfter for each follower that is installing a snapshot or has just installed one,
   *     the index after which the follower still needs the log. Later entries are kept, so that the
   *     follower does not need another snapshot
   */
  @InternalApi
  public LogIndex lastDiscardable(LogIndex snapshotIndex, Collection<LogIndex> neededAfter) {
    var through = LogIndex.of(Math.max(0, snapshotIndex.value() - keepEntries));
    for (var index : neededAfter) {
      through = through.min(index);
    }
    return through;
  }
}
