package io.pekkoraft.internal.recovery.archive;

import java.util.Optional;

/**
 * The segment up to which the archive has every write that a closed cluster has acknowledged. Later
 * segments may follow it, but have no such write.
 *
 * @param stop the number of the {@link CloseAttempt} that has closed the cluster
 * @param segment the number of the segment
 * @param object the name of the segment's object
 * @param machines the folder of the set with the last snapshot of each machine group; empty if the
 *     cluster has no such group
 */
public record FinalSegment(long stop, long segment, String object, Optional<String> machines) {}
