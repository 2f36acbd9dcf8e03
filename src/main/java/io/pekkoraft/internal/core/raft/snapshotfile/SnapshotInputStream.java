package io.pekkoraft.internal.core.raft.snapshotfile;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import java.io.InputStream;
import java.util.Objects;

/**
 * Reads the content of a snapshot as a stream. Closing the stream does not close the {@link
 * SnapshotStorage.OpenSnapshot}.
 */
public final class SnapshotInputStream extends InputStream {
  private static final int BUFFER_BYTES = 64 * 1024;

  private final SnapshotStorage.OpenSnapshot snapshot;
  private Bytes buffer = Bytes.EMPTY;
  private int bufferOffset;
  private long nextOffset;

  public SnapshotInputStream(SnapshotStorage.OpenSnapshot snapshot) {
    this.snapshot = snapshot;
  }

  @Override
  public int read() {
    return fillBuffer() ? buffer.array()[buffer.offset() + bufferOffset++] & 0xFF : -1;
  }

  @Override
  public int read(byte[] array, int offset, int length) {
    Objects.checkFromIndexSize(offset, length, array.length);
    if (length == 0) {
      return 0;
    }
    if (!fillBuffer()) {
      return -1;
    }
    var size = Math.min(length, buffer.size() - bufferOffset);
    System.arraycopy(buffer.array(), buffer.offset() + bufferOffset, array, offset, size);
    bufferOffset += size;
    return size;
  }

  /**
   * Refills the buffer if all of its bytes have been read. Returns false if the end of the snapshot
   * has been reached.
   */
  private boolean fillBuffer() {
    if (bufferOffset == buffer.size()) {
      buffer = snapshot.read(nextOffset, BUFFER_BYTES);
      nextOffset += buffer.size();
      bufferOffset = 0;
    }
    return buffer.size() > 0;
  }

  /** Returns the number of bytes that have been read. */
  public long position() {
    return nextOffset - available();
  }

  @Override
  public int available() {
    return buffer.size() - bufferOffset;
  }
}
