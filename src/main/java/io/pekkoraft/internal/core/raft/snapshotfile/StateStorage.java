package io.pekkoraft.internal.core.raft.snapshotfile;

import io.pekkoraft.internal.core.common.disk.KeyValueStore;
import io.pekkoraft.internal.core.common.files.FreeSpace;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The named directories in which a {@code DiskStateMachine} has its stores, and its exports. They
 * are part of the peer's snapshot storage, so they are locked and deleted together with it.
 */
@NullMarked
public interface StateStorage {
  /** The prefix of a store's name, which continues with the store's number. */
  String STORE_PREFIX = "state-";

  /** The suffix of an empty directory that marks the store of that name as possibly corrupt. */
  String SUSPECT_SUFFIX = ".suspect";

  /** The store that is being filled from a snapshot, and is useless after a crash. */
  String IMPORTING = "importing";

  /** The last store of a quarantined state that a leader's snapshot has replaced. */
  String KEPT_ASIDE = "diverged";

  /** The directory with the snapshots that contain the whole state. */
  String EXPORTS = "exports";

  /** Returns the number in the name of a store, or empty for any other name. */
  static Optional<Long> numberOf(String name) {
    return name.matches(STORE_PREFIX + "[0-9]{1,18}")
        ? Optional.of(Long.parseLong(name.substring(STORE_PREFIX.length())))
        : Optional.empty();
  }

  List<String> names() throws IOException;

  /** Durably creates the directory if it is missing, and opens its store. */
  KeyValueStore open(String name, KeyValueStore.Opener opener) throws IOException;

  /** Durably creates an empty directory, if it is missing. */
  void create(String name) throws IOException;

  /** Durably renames the directory of a closed store. */
  void rename(String from, String to) throws IOException;

  /** Deletes a directory, if it exists. */
  void delete(String name) throws IOException;

  /** Returns the location of a directory, for a message to an operator. */
  String locationOf(String name);

  /** Measures the disk. */
  FreeSpace.Volume volume();

  /** Returns the storage of the exports, which needs no closing. */
  SnapshotStorage exports();
}
