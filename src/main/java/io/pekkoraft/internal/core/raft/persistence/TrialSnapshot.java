package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.internal.core.common.digest.RoundTrip;
import io.pekkoraft.internal.core.common.digest.RoundTripException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.OptionalLong;

/**
 * A snapshot that is written to memory, verified and discarded. It shows whether a real snapshot of
 * a state would succeed, which would otherwise be known only much later. See {@link RoundTrip}.
 */
public final class TrialSnapshot {
  private TrialSnapshot() {}

  /**
   * Writes a state to memory, and lets the format verify what it has written.
   *
   * @param frozen a result of {@link SnapshotFormat#freeze}, which the caller has to release
   * @param maxBytes the largest serialized state that is verified
   * @return the size of the serialized state in bytes; empty if it exceeds {@code maxBytes}
   * @throws RoundTripException if the state cannot be written or read, or is read as another state
   */
  public static <S> OptionalLong verify(SnapshotFormat<S> format, S frozen, long maxBytes)
      throws RoundTripException {
    var buffer = new LimitedBuffer(maxBytes);
    try {
      format.write(frozen, buffer);
    } catch (IOException | RuntimeException e) {
      if (!buffer.isExceeded) {
        throw RoundTrip.notWritable(frozen, e);
      }
    }
    if (buffer.isExceeded) {
      return OptionalLong.empty();
    }
    try {
      format.verify(frozen, new ByteArrayInputStream(buffer.bytes.toByteArray()));
    } catch (IOException | RuntimeException e) {
      throw RoundTrip.notReadable(frozen, e);
    }
    return OptionalLong.of(buffer.bytes.size());
  }

  /** Collects bytes in memory, and aborts the writer when they exceed a limit. */
  private static final class LimitedBuffer extends OutputStream {
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final long maxBytes;
    private boolean isExceeded;

    LimitedBuffer(long maxBytes) {
      this.maxBytes = maxBytes;
    }

    @Override
    public void write(int value) throws IOException {
      requireSpace(1);
      bytes.write(value);
    }

    @Override
    public void write(byte[] array, int offset, int length) throws IOException {
      requireSpace(length);
      bytes.write(array, offset, length);
    }

    private void requireSpace(long length) throws IOException {
      if (bytes.size() + length > maxBytes) {
        isExceeded = true;
        throw new IOException("The state has more than " + maxBytes + " bytes.");
      }
    }
  }
}
