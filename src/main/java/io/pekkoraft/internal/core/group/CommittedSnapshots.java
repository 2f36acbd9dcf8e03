package io.pekkoraft.internal.core.group;

import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotId;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import java.util.Optional;

/**
 * Gives a backup read access to the committed snapshots of a running peer. The methods block, and
 * throw if the disk fails.
 */
public interface CommittedSnapshots {
  /** Verifies and describes the newest snapshot. Returns empty if the peer has no snapshot. */
  Optional<SnapshotMeta> newest();

  /** See {@link SnapshotStorage#read}. */
  SnapshotStorage.OpenSnapshot read(SnapshotId id);
}
