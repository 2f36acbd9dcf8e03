package io.pekkoraft.internal.store.replica;

import java.time.Instant;
import java.util.Collections;
import java.util.List;

/**
 * Summarizes the deleted data that may still be in the files of a node. Deleting a key only hides
 * its value, so the node must rewrite its files within a deadline. Such a rewrite is called an
 * <em>erasure</em>. The node uses this summary to decide when the next erasure is due.
 *
 * <p>The summary has two sources. The {@link ErasureMark} of each replica is the time of its oldest
 * deletion that has not been erased. The marker files of {@link DroppedReplicas} record such times
 * for data that is not in a replica's current database, such as the remains of a removed replica.
 *
 * @param since the earliest time in any of the combined erasure marks and marker files. This is
 *     normally the time of the oldest known deletion that has not been erased
 * @param latestMark the latest time in any of the combined erasure marks and marker files. If this
 *     time is in the future, for example because a clock was ahead, the age of at least one
 *     deletion is unknown
 * @param hasDroppedReplica true if the node has stopped using a database that may not have applied
 *     all deletions of its group, for example because the replica was removed or replaced by a copy
 *     from another node. The times of those deletions are unknown, so they may be earlier than
 *     {@code since}
 */
public record PendingErasure(Instant since, Instant latestMark, boolean hasDroppedReplica) {
  static PendingErasure at(Instant deletion) {
    return new PendingErasure(deletion, deletion, false);
  }

  PendingErasure and(PendingErasure other) {
    return new PendingErasure(
        Collections.min(List.of(since, other.since)),
        Collections.max(List.of(latestMark, other.latestMark)),
        hasDroppedReplica || other.hasDroppedReplica);
  }
}
