package io.pekkoraft.internal.store.replica;

import java.time.Instant;
import java.util.Collections;
import java.util.List;

/**
 * Describes the deleted data that may still be in the files of a node.
 *
 * @param since the time of the oldest deletion that the node knows
 * @param latestMark the latest of the marks of the replicas. If it is in the future, a deletion has
 *     an unknown age
 * @param hasDroppedReplica whether a replica was removed, or replaced by a copy. It may have missed
 *     older deletions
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
