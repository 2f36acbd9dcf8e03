package io.pekkoraft.internal.core.raft.persistence;

import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * A flag that aborts the reading or writing of a snapshot when the peer stops. The snapshot's
 * streams are wrapped so that they throw once the flag is set. Without this flag, the snapshot
 * directory would stay locked until the operation completes, and a restarted peer could not use the
 * directory until then.
 */
public final class CancellationFlag {
  private volatile boolean isCancelled;

  /** Makes the next read or write of each wrapped stream fail. */
  public void cancel() {
    isCancelled = true;
  }

  boolean isCancelled() {
    return isCancelled;
  }

  void throwIfCancelled() throws IOException {
    if (isCancelled) {
      throw new IOException(
          "Reading or writing the snapshot was cancelled, because the peer has stopped.");
    }
  }

  OutputStream wrap(OutputStream out) {
    return new FilterOutputStream(out) {
      @Override
      public void write(int value) throws IOException {
        throwIfCancelled();
        out.write(value);
      }

      @Override
      public void write(byte[] array, int offset, int length) throws IOException {
        throwIfCancelled();
        out.write(array, offset, length);
      }
    };
  }

  InputStream wrap(InputStream in) {
    return new FilterInputStream(in) {
      @Override
      public int read() throws IOException {
        throwIfCancelled();
        return super.read();
      }

      @Override
      public int read(byte[] array, int offset, int length) throws IOException {
        throwIfCancelled();
        return super.read(array, offset, length);
      }
    };
  }
}
