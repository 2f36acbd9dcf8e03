package io.pekkoraft.internal.core.raft.snapshotfile;

import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import java.io.OutputStream;

/**
 * Writes the content of a snapshot as a stream. Closing the stream neither commits nor aborts the
 * snapshot.
 */
public final class SnapshotOutputStream extends OutputStream {
  private final SnapshotStorage.NewSnapshot snapshot;
  private final byte[] buffer = new byte[8 * 1024];
  private int size;

  public SnapshotOutputStream(SnapshotStorage.NewSnapshot snapshot) {
    this.snapshot = snapshot;
  }

  @Override
  public void write(int value) {
    if (size == buffer.length) {
      flush();
    }
    buffer[size++] = (byte) value;
  }

  @Override
  public void write(byte[] array, int offset, int length) {
    flush();
    snapshot.write(array, offset, length);
  }

  @Override
  public void flush() {
    if (size > 0) {
      snapshot.write(buffer, 0, size);
      size = 0;
    }
  }

  @Override
  public void close() {
    flush();
  }
}
