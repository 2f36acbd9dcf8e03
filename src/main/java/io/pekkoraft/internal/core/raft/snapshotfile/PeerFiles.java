package io.pekkoraft.internal.core.raft.snapshotfile;

import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import org.jspecify.annotations.NullMarked;

/** A snapshot storage that can also hold the state of a {@code DiskStateMachine}. */
@NullMarked
public interface PeerFiles extends SnapshotStorage {
  StateStorage states();
}
