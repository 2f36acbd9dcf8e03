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
 * Writes a snapshot of a state to memory, verifies it and discards it. The trial shows whether a
 * real snapshot of the state would succeed. Without it, a state that cannot be serialized would be
 * noticed only when the next snapshot is due, which may be much later. See {@link RoundTrip}.
 */
public final class TrialSnapshot {
  private TrialSnapshot() {}

  /**
   * Writes a state to memory, and lets the format verify what it has written.
   *
   * @param frozen a result of {@link SnapshotFormat#freeze}, which the caller must release
   * @param maxBytes the maximum size of a serialized state that is verified
   * @return the size of the serialized state in bytes, or empty if the size exceeds {@code
   *     maxBytes}
   * @throws RoundTripException if the state cannot be written, or the format finds that it cannot
   *     be read or is read back as a different state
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

  /**
   * An output stream that collects bytes in memory, and throws an {@code IOException} when a write
   * would exceed a limit.
   */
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
