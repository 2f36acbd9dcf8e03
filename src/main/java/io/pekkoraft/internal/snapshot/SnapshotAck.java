package io.pekkoraft.internal.snapshot;

/**
 * The progress of a follower that receives a snapshot.
 *
 * @param round the round of the chunk that is answered
 * @param accepted the offset of the next expected byte
 * @param written the number of bytes in the follower's file; the snapshot's whole length for {@link
 *     Decision#INSTALLED}
 * @param decision how the follower has handled the chunk
 */
public record SnapshotAck(
    SnapshotTransfer transfer, long round, long accepted, long written, Decision decision) {
  /** The decision of a follower about a chunk. */
  public enum Decision {
    /** The chunk was accepted, was only a probe, or had been received before. */
    TAKEN,
    /** A previous chunk is missing. The leader must continue from {@code accepted}. */
    GAP,
    /** The snapshot is installed, or the follower already had all entries that it includes. */
    INSTALLED
  }
}
