package io.pekkoraft.internal.core.group;

import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotId;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import java.util.Optional;

/**
 * Gives a backup read access to the committed snapshots of a running peer. The file of a committed
 * snapshot has been written completely and durably. The methods block, and throw an exception if
 * the disk fails.
 */
public interface CommittedSnapshots {
  /**
   * Verifies the peer's newest snapshot and returns its metadata. Returns empty if the peer has no
   * snapshot.
   */
  Optional<SnapshotMeta> newest();

  /** Opens a snapshot for reading; see {@link SnapshotStorage#read}. */
  SnapshotStorage.OpenSnapshot read(SnapshotId id);
}
