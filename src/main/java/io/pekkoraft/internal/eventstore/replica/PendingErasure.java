package io.pekkoraft.internal.eventstore.replica;

import java.time.Instant;

/**
 * Describes the deleted data that may still be in the files of a node.
 *
 * @param since the time of the oldest deletion that the node knows
 * @param hasDroppedReplica whether a replica was removed, or replaced by a copy. It may have missed
 *     older deletions
 */
public record PendingErasure(Instant since, boolean hasDroppedReplica) {}
