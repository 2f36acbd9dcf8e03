package io.pekkoraft.internal.core.raft.rules.snapshot;

/**
 * A follower's reply to a {@link SnapshotChunk}, which reports how much of the snapshot the
 * follower has received.
 *
 * @param transfer the transfer to which the answered chunk belongs
 * @param round the {@link SnapshotChunk#round} of the answered chunk, by which the leader
 *     recognizes outdated replies
 * @param accepted the number of bytes that the follower has accepted, which is the offset of the
 *     next expected byte
 * @param written the number of accepted bytes that the follower has written to its file. For {@link
 *     Decision#INSTALLED}, it is the length of the snapshot
 * @param decision how the follower has handled the chunk
 */
public record SnapshotAck(
    SnapshotTransfer transfer, long round, long accepted, long written, Decision decision) {
  /**
   * How a follower has handled a chunk.
   *
   * <p>{@link #BEHIND} and {@link #COPYING} occur only for a state machine that keeps its data on
   * disk, such as the event store (the library's replicated storage for Pekko Persistence). The
   * snapshot of such a state machine does not contain the data. The follower copies the data from
   * another node, and can install the snapshot only when its data is at least as new as the
   * snapshot.
   */
  public enum Decision {
    /**
     * The chunk was accepted, had been received before, or was a probe (an empty chunk that only
     * asks for the follower's progress).
     */
    ACCEPTED,
    /**
     * The chunk was not accepted, because an earlier chunk is missing. The leader must resume the
     * transfer from the offset {@code accepted}.
     */
    GAP,
    /** The snapshot is installed, or the follower already had all entries that it includes. */
    INSTALLED,
    /**
     * The follower cannot install the snapshot yet, because its state machine's data on disk is
     * older than the snapshot. No long copy is running: normally, the copy has either not started
     * or almost finished. The leader must offer the same snapshot again instead of a newer
     * snapshot, so that the follower's data can catch up with it.
     */
    BEHIND,
    /**
     * The follower is copying its state machine's data from another node, which may take hours. The
     * leader must keep offering a snapshot. Unlike with {@link #BEHIND}, the leader must offer its
     * newest snapshot, so that it does not have to retain older log entries for the whole duration
     * of the copy.
     */
    COPYING
  }
}
