package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;

/**
 * The contract between a peer and the data that its state machine keeps on disk, outside the state
 * object (thesis §5.2). A replica of the event store and the {@link StoredState} of an
 * application's {@code DiskStateMachine} implement it. An instance serves one peer from the time
 * the peer starts until it stops.
 *
 * <p>A snapshot of such a state machine lacks the data. Taking the snapshot makes the data durable,
 * and loading it opens the data. {@link #open} returns these blocking operations. All other methods
 * must not block, and run on the peer's thread unless they say otherwise.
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

  /** Returns the blocking operations, for the peer's {@link SnapshotWriter}. This method blocks. */
  StateSnapshots open(StateSnapshots.Environment environment) throws IOException;

  /** Called before the peer applies its first entry. */
  void start(GroupId group, Listener listener);

  /** Called when the peer stops. */
  void stop();

  // Applying entries.

  /**
   * Returns true if the commands are the library's own batches of writes, which reach the disk as
   * they are applied. The data may then be ahead of the snapshot, and neither a replay nor another
   * snapshot can undo an entry.
   */
  boolean isWriteThrough();

  /**
   * Returns true if so many changes are waiting to be written to disk that the peer must pause
   * applying entries.
   */
  boolean isLagging();

  /**
   * Reports the current state, and returns the heap in bytes that a snapshot of it would free.
   *
   * @param maxBytes the result above which the data {@linkplain #isLagging is lagging}
   */
  default long track(Object machineState, long maxBytes) {
    return 0;
  }

  /** Returns true if the changes in memory need a snapshot now, at the latest at {@code bytes}. */
  default boolean needsSnapshot(Object machineState, long bytes) {
    return false;
  }

  /** Returns true if the peer has stopped or replaced {@code machineState}. Thread-safe. */
  default boolean isClosed(Object machineState) {
    return false;
  }

  // Disk space.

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

  /** Returns why the leader must reject commands, unless their proposer rejects the writes. */
  default Optional<String> commandRefusal() {
    return Optional.empty();
  }

  /**
   * Throws a {@code SnapshotException} if a transfer must not write another {@code bytes} to the
   * disk. Thread-safe.
   */
  default void requireRoom(long bytes) {}

  // Transferring the data to another peer.

  /**
   * Returns true if a leader sends the data in an <em>export</em>: a snapshot with the whole state,
   * which it writes on demand. Otherwise the leader sends its ordinary snapshot. A follower whose
   * data is {@link Behind} that snapshot then requests a <em>copy</em> of the data, which is
   * transferred outside Raft, and installs one of the leader's later offers.
   */
  boolean isExported();

  /**
   * Requests that the data be copied from another node until it is at least as recent as the last
   * snapshot for which {@link Behind} was thrown. Called each time a leader offers a snapshot that
   * the follower cannot install until it has the data. A copy that is already in progress
   * continues.
   *
   * @param leader the source for a new copy. A copy that is in progress switches to {@code leader}
   *     only after giving up on its current source
   */
  default void requestCopy(PeerId leader) {}

  /**
   * Returns the progress of the current copy, or empty if no copy is in progress or the copy has
   * caught up with its source.
   */
  default Optional<CopyProgress> copyProgress() {
    return Optional.empty();
  }
}
