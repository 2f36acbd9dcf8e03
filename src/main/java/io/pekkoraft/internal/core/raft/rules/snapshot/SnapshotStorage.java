package io.pekkoraft.internal.core.raft.rules.snapshot;

import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Bytes;
import java.util.Collection;
import java.util.Optional;

/**
 * Stores the snapshots of one peer (§7). A snapshot is either written from the peer's own state or
 * received from a leader, and is then <em>committed</em>, which makes it complete, durable and
 * immutable. (This commit is local, and is unrelated to the commit of log entries.) An uncommitted
 * snapshot is never used. The storage may hold several committed snapshots, and the peer's journal
 * records which of them is current.
 *
 * <p>The methods may block for disk I/O, so they must not be called on the thread that runs the
 * peer's actor. Different snapshots may be used on different threads, but each {@link NewSnapshot},
 * {@link IncomingSnapshot} and {@link OpenSnapshot} must be used by one thread at a time.
 *
 * <p>The methods throw a {@link SnapshotException} if they fail.
 */
public interface SnapshotStorage extends AutoCloseable {
  /**
   * Starts writing a snapshot of this peer's own state. Unlike a snapshot that is received from a
   * leader, this snapshot cannot be resumed after an interruption.
   *
   * @param position the term and index of the last log entry that the snapshot includes
   * @param configuration the group's serialized membership configuration, which is stored with the
   *     snapshot
   */
  NewSnapshot write(LogPosition position, Bytes configuration);

  /**
   * Starts receiving a snapshot from a leader, or resumes an earlier attempt with the same {@code
   * meta}, even if the peer has restarted since. Any other partially received snapshot is deleted.
   */
  IncomingSnapshot receive(SnapshotMeta meta);

  /** Opens a committed snapshot for reading. The content is verified as it is read. */
  OpenSnapshot read(SnapshotId id);

  /**
   * Deletes all committed snapshots except those listed in {@code ids}. An implementation may also
   * delete a partially received snapshot that is not newer than the newest snapshot in {@code ids}.
   * A deleted snapshot that is open for reading remains readable until it is closed.
   */
  void retain(Collection<SnapshotId> ids);

  /**
   * Keeps a committed snapshot under another name, which {@link #retain} never deletes. The copy
   * replaces the one from an earlier call.
   */
  void keepAside(SnapshotId id);

  /** Replaces the fingerprint that a replay of the peer's log has to reproduce. */
  void saveFingerprint(Bytes content);

  /** Returns what {@link #saveFingerprint} has stored last. */
  Optional<Bytes> fingerprint();

  /** Releases the snapshot directory, so that another storage instance can use it. */
  @Override
  void close();

  /**
   * A snapshot of the peer's own state that is being written. Closing the snapshot before {@link
   * #commit} discards it.
   */
  interface NewSnapshot extends AutoCloseable {
    /**
     * Appends bytes to the snapshot's content. The caller may reuse the array after this method
     * returns.
     */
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
    /**
     * Returns the offset at which the next chunk must start, which is the number of bytes received
     * so far.
     */
    long nextOffset();

    /**
     * Appends a received chunk to the snapshot's content.
     *
     * @throws IllegalArgumentException if {@code offset} is not {@link #nextOffset()}, or the chunk
     *     extends beyond the end of the snapshot
     */
    void append(long offset, Bytes content);

    /**
     * Completes the snapshot if its length and its checksum are correct. Otherwise this method
     * deletes all received data, because it cannot determine which part is wrong, and throws a
     * {@link SnapshotException}.
     */
    SnapshotMeta commit();

    @Override
    void close();
  }

  /** A committed snapshot that is open for reading at arbitrary offsets. */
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
