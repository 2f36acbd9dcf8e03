package io.pekkoraft.internal.raft.persistence;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.raft.rules.snapshot.CopyCursor;
import java.util.Optional;
import java.util.Set;

/**
 * The data that a state machine keeps on disk, as one run of its peer sees it.
 *
 * <p>A snapshot of such a state machine is a <em>checkpoint</em>: it holds only the state object,
 * and promises that the data on disk is at least as new. A follower gets a <em>copy</em>: a
 * checkpoint and the data, in parts that may come from different leaders. The data may always be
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

    /** Applied changes may be lost. The peer must stop, and restart from its checkpoint. */
    void failed(Throwable cause);
  }

  /** The disk could not be used. Unlike missing data, this is no reason to ask for a copy. */
  class Unavailable extends RuntimeException {
    protected Unavailable(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /** What a follower has after a part of a copy. */
  sealed interface Copy {
    /** The follower needs the part that follows {@code cursor}. */
    record Partial(CopyCursor cursor) implements Copy {}

    /** The data is durable, and at least as new as the checkpoint with this content. */
    record Complete(Bytes checkpoint) implements Copy {}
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
   * Whether the node may receive a copy that lacks so many bytes beside its other ones. Called for
   * each chunk.
   */
  boolean admitCopy(long bytes, long nowNanos);

  /** Called when a copy is installed or has failed, so that the next one is admitted. */
  void copyEnded();

  // Methods that block.

  /** Makes the changes of all entries that have been applied durable. */
  void flush();

  /**
   * Keeps the changes after this one, so that this peer can continue a copy when it leads. They are
   * given up if the calls stop for long, or if they would fill the disk.
   *
   * @param after the lowest {@link CopyCursor#keepAfter} of the group's copies
   */
  void keepChanges(long after);

  /**
   * Reads the next part of a copy from the current data. Nothing stays open afterwards.
   *
   * @param checkpoint the content of a checkpoint of this run
   * @param cursor empty for a part without data, which asks for the follower's cursor
   * @param newBytes about how much data the part adds, beside the changes since the last part
   */
  Bytes readPart(Bytes checkpoint, Optional<CopyCursor> cursor, int newBytes);

  /** Prepares the part that follows the last one of {@link #readPart}, while that is sent. */
  void readAhead(int newBytes);

  /**
   * Stores a part of a copy, unless it does not follow the last one. The last part replaces the
   * data. Data that is already as new as the part's checkpoint needs no copy.
   */
  Copy storePart(Bytes part);
}
