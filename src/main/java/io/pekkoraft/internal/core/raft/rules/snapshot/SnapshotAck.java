package io.pekkoraft.internal.core.raft.rules.snapshot;

/**
 * A follower's reply to a {@link SnapshotChunk}, which reports how much of the snapshot the
 * follower has received.
 *
 * @param round the {@link SnapshotChunk#round} of the chunk that is answered
 * @param accepted the number of bytes that the follower has accepted, which is the offset of the
 *     next expected byte
 * @param written the number of accepted bytes that the follower has written to its file; for {@link
 *     Decision#INSTALLED}, the length of the snapshot
 * @param decision how the follower has handled the chunk
 */
public record SnapshotAck(
    SnapshotTransfer transfer, long round, long accepted, long written, Decision decision) {
  /** The decision of a follower about a chunk. */
  public enum Decision {
    /** The chunk was accepted, was only a probe, or had been received before. */
    ACCEPTED,
    /** A previous chunk is missing. The leader must continue from {@code accepted}. */
    GAP,
    /** The snapshot is installed, or the follower already had all entries that it includes. */
    INSTALLED,
    /**
     * The follower's data on disk is older than the snapshot. The leader must offer the same
     * snapshot again, so that the follower can reach it.
     */
    BEHIND,
    /**
     * The follower copies its data, which may take hours. The leader must go on offering its newest
     * snapshot, and need not keep the log before that.
     */
    COPYING
  }
}
