package io.pekkoraft.internal.recovery.archive;

import java.util.Optional;

/**
 * Identifies the segment up to which the archive (the continuous backup) contains every
 * acknowledged write of a cluster that {@code ctl close} has closed for writes. A segment is an
 * uploaded object with a range of writes. A standby is a copy of the data that keeps applying new
 * segments. Once a standby has applied this segment, it can normally take over from the closed
 * cluster without losing an acknowledged write. Later segments may follow, but they contain no
 * further acknowledged writes as long as the cluster stays closed.
 *
 * @param stop the number of the {@link CloseAttempt} that closed the cluster
 * @param segment the number of the segment within the whole archive
 * @param object the name of the segment's object in the archive
 * @param machines the archive folder with the last set of snapshots of the machine groups (the
 *     groups of {@code ClusterRaft}); empty if no set was needed because there are no such groups
 */
public record FinalSegment(long stop, long segment, String object, Optional<String> machines) {}
