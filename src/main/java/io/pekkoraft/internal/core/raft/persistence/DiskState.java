package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;

/**
 * The data that a state machine keeps on disk, as one run of its peer sees it.
 *
 * <p>A snapshot of such a state machine holds only the state object, and promises that the data on
 * disk is at least as new. So a follower can't install a leader's snapshot while its data is {@link
 * Behind}. It asks for a <em>copy</em> of the data, which travels outside Raft, and installs one of
 * the snapshots that its leaders go on offering when the copy has caught up. The data may always be
 * newer than the state object, because it results from committed entries only; the state machine
 * then ignores the changes that it already has.
 */
public interface DiskState {
  /**
   * The bytes by which a command may exceed {@code max-command-size}, so that a value of that size
   * fits together with its keys.
   */
  int COMMAND_ALLOWANCE = 64 * 1024;

  /** Receives notifications on any thread, and must not block. */
  interface Listener {
    /** The disk has caught up after {@link #isLagging} returned true. */
    void caughtUp();

    /** Applied changes may be lost. The peer must stop, and restart from its snapshot. */
    void failed(Throwable cause);
  }

  /** The disk could not be used. Unlike missing data, this is no reason to ask for a copy. */
  class Unavailable extends RuntimeException {
    protected Unavailable(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /** Thrown by the snapshot format if the data is older than the snapshot that it reads. */
  final class Behind extends IOException {
    public Behind(String message) {
      super(message);
    }
  }

  /**
   * How far a copy has got.
   *
   * @param totalBytes 0 until the size is known
   * @param problem why the copy stands still, if an operator should know
   */
  record CopyProgress(long copiedBytes, long totalBytes, Optional<String> problem) {
    /** Less than 1, because the writes since the start of the copy follow its last byte. */
    public double fraction() {
      return (double) copiedBytes / (totalBytes + 1);
    }
  }

  // Methods that do not block.

  /** Called before the peer applies its first entry. */
  void start(GroupId group, Listener listener);

  /** Called when the peer stops. */
  void stop();

  /** Whether so many changes wait for the disk that the peer must not apply more entries. */
  boolean isLagging();

  /** The free bytes of the disk beyond its reserve; negative if the disk is nearly full. */
  long spareBytes();

  /** Names the full voters because of which this leader refuses writes; empty to accept them. */
  void refuseWrites(Set<PeerId> fullVoters);

  /**
   * Has the data copied until it reaches the last snapshot that it was {@link Behind}. Called for
   * each offer of a leader; a copy that is under way continues.
   *
   * @param leader becomes the source, unless the copy has one that works
   */
  void requestCopy(PeerId leader);

  /** Empty unless a copy is under way and has not yet caught up with its source. */
  Optional<CopyProgress> copyProgress();

  // Methods that block.

  /** Makes the changes of all entries that have been applied or copied durable. */
  void flush();
}
