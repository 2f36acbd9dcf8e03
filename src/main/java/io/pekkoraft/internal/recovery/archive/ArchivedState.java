package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.recovery.backup.SavedSnapshots;

/** All that a new cluster begins with: the event groups, and the snapshots of the other groups. */
public record ArchivedState(ArchiveCut cut, SavedSnapshots snapshots) {}
