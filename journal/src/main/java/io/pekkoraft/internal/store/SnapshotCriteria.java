package io.pekkoraft.internal.store;

/**
 * Selects snapshots by sequence number and timestamp, like Pekko's {@code
 * SnapshotSelectionCriteria}. All bounds are inclusive.
 */
public record SnapshotCriteria(
    long minSequenceNr, long maxSequenceNr, long minTimestamp, long maxTimestamp) {
  public static final SnapshotCriteria ALL = upTo(Long.MAX_VALUE);

  public static SnapshotCriteria upTo(long maxSequenceNr) {
    return new SnapshotCriteria(0, maxSequenceNr, 0, Long.MAX_VALUE);
  }

  public static SnapshotCriteria between(long minSequenceNr, long maxSequenceNr) {
    return new SnapshotCriteria(minSequenceNr, maxSequenceNr, Long.MIN_VALUE, Long.MAX_VALUE);
  }
}
