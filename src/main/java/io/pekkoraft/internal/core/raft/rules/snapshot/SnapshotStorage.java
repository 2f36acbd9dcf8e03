package io.pekkoraft.internal.core.raft.rules.snapshot;

import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Bytes;
import java.util.Collection;

/**
 * Stores the snapshots of a peer (§7). A committed snapshot is complete, durable and immutable. An
 * uncommitted snapshot is never used. The peer's journal records which committed snapshot is the
 * current one.
 *
 * <p>The methods may block for disk I/O, so they must not be called on the peer's thread. Different
 * snapshots may be used on different threads; each {@link NewSnapshot}, {@link IncomingSnapshot}
 * and {@link OpenSnapshot} must be used by one thread at a time.
 *
 * <p>The methods throw a {@link SnapshotException} if they fail.
 */
public interface SnapshotStorage extends AutoCloseable {
  /**
   * Starts a snapshot of this peer's own state. Unlike a received snapshot, it can't be resumed
   * after an interruption.
   */
  NewSnapshot write(LogPosition position, Bytes configuration);

  /**
   * Starts to receive a snapshot from a leader, or resumes an earlier attempt with the same {@code
   * meta}, even from before a restart. Received data of any other snapshot is deleted.
   */
  IncomingSnapshot receive(SnapshotMeta meta);

  /** Opens a committed snapshot. Its content is verified while it is read. */
  OpenSnapshot read(SnapshotId id);

  /**
   * Deletes all committed snapshots except {@code ids}, and any partly received snapshot that is
   * not newer than the newest of {@code ids}. A deleted snapshot that is being read remains
   * readable until it is closed.
   */
  void retain(Collection<SnapshotId> ids);

  /** Releases the directory, so that another storage can use it. */
  @Override
  void close();

  /** A snapshot that is being written. Closing it before {@link #commit} aborts it. */
  interface NewSnapshot extends AutoCloseable {
    /** Appends to the content. The array may be reused afterwards. */
    void write(byte[] array, int offset, int size);

    /** Completes the snapshot atomically. When this method returns, the snapshot is durable. */
    SnapshotMeta commit();

    @Override
    void close();
  }

  /**
   * A snapshot that is being received from a leader. Closing it keeps the received data, so that
   * the transfer can be resumed.
   */
  interface IncomingSnapshot extends AutoCloseable {
    /** The offset of the next expected byte. */
    long nextOffset();

    /**
     * Appends a chunk.
     *
     * @throws IllegalArgumentException if {@code offset} is not {@link #nextOffset()}, or the chunk
     *     exceeds the length of the snapshot
     */
    void append(long offset, Bytes content);

    /**
     * Completes the snapshot if its length and its checksum are correct. Otherwise all received
     * data is deleted, because it is unknown which part is wrong.
     */
    SnapshotMeta commit();

    @Override
    void close();
  }

  /** A committed snapshot that can be read in any order. */
  interface OpenSnapshot extends AutoCloseable {
    /**
     * Reads {@code maxBytes} bytes at {@code offset}, or fewer if the content ends earlier. The
     * result is empty if {@code offset} is at or after the end.
     */
    Bytes read(long offset, int maxBytes);

    @Override
    void close();
  }
}
