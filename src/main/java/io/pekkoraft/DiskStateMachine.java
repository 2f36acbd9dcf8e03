package io.pekkoraft;

import java.nio.file.Path;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.serialization.Serialization;

/**
 * A {@link StateMachine} whose state is on disk, and can be larger than the heap (thesis §5.2). The
 * handlers work with an immutable {@link DiskMap}, so all rules of {@code StateMachine} apply
 * unchanged. For example, a handler that throws changes nothing.
 *
 * <p>The peer collects the changes in memory. Instead of writing its state to a snapshot, it writes
 * these changes to the {@link DiskStore} in one batch, with the index of the last applied entry.
 * After a restart, it opens the store and replays the log from that index. The whole state is
 * streamed only for a backup, or for a peer that cannot catch up from the log.
 *
 * <p>A query may wait for the disk, and delays the commands meanwhile. If the handlers share no
 * object that is not thread-safe, such as a serializer, override {@link #allowsConcurrentQueries}.
 */
@ApiMayChange
public abstract class DiskStateMachine extends StateMachine<DiskMap> {
  /**
   * Opens the store in {@code directory}, or creates an empty store if the directory is empty. This
   * method may block. If it throws, it must release what it has acquired.
   *
   * <p>The store must keep all its files in the directory, which the library creates, renames while
   * the store is closed, and deletes. While a peer installs a leader's snapshot, two of its stores
   * are open.
   */
  protected abstract DiskStore open(Path directory) throws Exception;

  /** Returns an empty map. A handler can persist it to delete everything. */
  @Override
  public final DiskMap emptyState() {
    return DiskMap.EMPTY;
  }

  /** Returns the format in which the whole state is streamed. */
  @Override
  public final SnapshotFormat<DiskMap> snapshotFormat(Serialization serialization) {
    return new DiskMapFormat(this::open);
  }
}
