package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;

/**
 * A peer's interface to the data that its state machine keeps on disk, outside the in-memory state
 * object. For example, a replica of the event store (the library's replicated storage for Pekko
 * Persistence) keeps its events in a RocksDB database. An instance serves one peer from the time
 * the peer starts until it stops.
 *
 * <p>Taking a snapshot makes the data durable instead of writing it. The event store's data is
 * {@link Copied} between nodes. An application's {@code DiskStateMachine} has a {@link
 * StoredState}, which the leader exports on demand.
 */
public interface DiskState {
  /**
   * The number of bytes by which a command may exceed {@code max-command-size} if the state machine
   * keeps data on disk. The allowance lets one command carry a value of {@code max-command-size}
   * together with the keys under which the value is stored.
   */
  int COMMAND_ALLOWANCE = 64 * 1024;

  /**
   * The callbacks through which the disk state notifies its peer. The methods may be called on any
   * thread, and must not block.
   */
  interface Listener {
    /**
     * Called when the disk has caught up after {@link #isLagging} returned true, so that the peer
     * can resume applying entries.
     */
    void caughtUp();

    /**
     * Called when the peer can no longer use the data on disk, for example because the data may
     * have lost changes of entries that the peer has already applied. The peer must stop, and
     * restart from its snapshot.
     */
    void failed(Throwable cause);
  }

  /**
   * Thrown if the disk could not be used. Unlike missing data, this failure is not a reason to
   * request a copy of the data from another node.
   */
  class Unavailable extends RuntimeException {
    Unavailable(String message) {
      super(message);
    }

    protected Unavailable(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /** Thrown while a snapshot is being read, if the data on disk is older than that snapshot. */
  final class Behind extends IOException {
    public Behind(String message) {
      super(message);
    }
  }

  /**
   * The progress of copying the data from another node.
   *
   * @param totalBytes the size of the data to copy, or 0 until the size is known
   * @param problem the reason why the copy has stalled, or empty if there is nothing to report to
   *     an operator
   */
  record CopyProgress(long copiedBytes, long totalBytes, Optional<String> problem) {
    /**
     * Returns the fraction of the data that has been copied. The result stays below 1, because the
     * writes made since the copy started still have to be transferred after the last byte.
     */
    public double fraction() {
      return (double) copiedBytes / (totalBytes + 1);
    }
  }

  // Methods that do not block.

  /** Called before the peer applies its first entry. */
  void start(GroupId group, Listener listener);

  /** Called when the peer stops. */
  void stop();

  /**
   * Returns true if so many changes are waiting to be written to disk that the peer must pause
   * applying entries.
   */
  boolean isLagging();

  /**
   * Data that the state machine writes itself, and that is copied between nodes outside Raft.
   *
   * <p>A snapshot of such a state machine contains only the state object, and guarantees that the
   * data on disk is at least as recent as that object. A follower therefore cannot install a
   * leader's snapshot while its own data is {@link Behind}. Instead, the follower requests a
   * <em>copy</em> of the data from another node, which is transferred outside of Raft. The leader
   * keeps offering snapshots in the meantime, and the follower installs one of these snapshots once
   * the copy has caught up.
   *
   * <p>The data on disk is always allowed to be more recent than the state object, because the data
   * results from committed entries only. In that case the state machine ignores the changes that
   * are already on disk.
   */
  interface Copied extends DiskState {
    /**
     * Returns the free disk space in bytes, minus the space that is kept in reserve. The result is
     * negative if the disk is nearly full, and {@code Long.MAX_VALUE} if the free space is not
     * measured.
     */
    long spareBytes();

    /**
     * Called on a leader to start or stop rejecting the application's writes that add data. Such
     * writes are rejected while a voter's disk is nearly full and the available voters with free
     * space do not form a quorum. Other writes, such as deletions, are still accepted.
     *
     * @param fullVoters the voters whose disks are nearly full, or an empty set to accept writes
     *     again
     */
    void refuseWrites(Set<PeerId> fullVoters);

    /**
     * Requests that the data be copied from another node until it is at least as recent as the last
     * snapshot for which {@link Behind} was thrown. Called each time a leader offers a snapshot
     * that the follower cannot install until it has the data. A copy that is already in progress
     * continues.
     *
     * @param leader the source for a new copy. A copy that is in progress switches to {@code
     *     leader} only after giving up on its current source
     */
    void requestCopy(PeerId leader);

    /**
     * Returns the progress of the current copy, or empty if no copy is in progress or the copy has
     * caught up with its source.
     */
    Optional<CopyProgress> copyProgress();

    // Methods that block.

    /** Makes the changes of all entries that have been applied or copied durable. */
    void flush();
  }
}
