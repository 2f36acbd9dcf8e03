package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.recovery.backup.SavedSnapshots;

/**
 * The state from which a restore or a standby (a copy of the data that follows the archive, which
 * is the continuous backup) creates a new cluster.
 *
 * @param cut the state of the event groups, which are the Raft groups of the event store
 * @param snapshots the snapshots of the other Raft groups, which run the application's own state
 *     machines
 */
public record ArchivedState(ArchiveCut cut, SavedSnapshots snapshots) {}
