package io.pekkoraft.internal.core.transport.outside;

import java.net.ProtocolException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Splits the bytes of a connection into {@link ClientFrames}, and verifies their checksums. Only a
 * frame that arrives in several pieces is copied. Not thread-safe.
 */
final class FrameReader {
  private final IntSupplier maxFrameBytes;
  private final ByteBudget.Share memory;
  private final Handler handler;
  private final ByteBuffer prefix = ByteBuffer.allocate(ClientFrames.PREFIX_BYTES);
  private @Nullable ByteBuffer incomplete;

  @FunctionalInterface
  interface Handler {
    /** Handles a frame, whose content is valid only during the call. */
    void onFrame(byte type, ByteBuffer content) throws ProtocolException;
  }

  FrameReader(IntSupplier maxFrameBytes, ByteBudget.Share memory, Handler handler) {
    this.maxFrameBytes = maxFrameBytes;
    this.memory = memory;
    this.handler = handler;
  }

  /**
   * Passes on each frame that {@code bytes} completes.
   *
   * @throws ProtocolException if a frame is malformed or too large. The reader is then unusable
   */
  void read(ByteBuffer bytes) throws ProtocolException {
    while (bytes.hasRemaining()) {
      var frame = incomplete;
      if (frame == null) {
        if (fill(prefix, bytes)) {
          begin(readLength(), bytes);
        }
      } else if (fill(frame, bytes)) {
        discard();
        deliver(frame.flip());
      }
    }
  }

  private int readLength() throws ProtocolException {
    var length = prefix.clear().getInt(0);
    if (prefix.getInt(Integer.BYTES) != ~length) {
      throw new ProtocolException("A frame has no valid length.");
    }
    return length;
  }

  private void begin(int size, ByteBuffer bytes) throws ProtocolException {
    var max = maxFrameBytes.getAsInt();
    if (size < ClientFrames.HEADER_BYTES - ClientFrames.PREFIX_BYTES || size > max) {
      throw new ProtocolException(
          "A frame has " + Integer.toUnsignedString(size) + " bytes; the limit is " + max + ".");
    }
    if (bytes.remaining() >= size) {
      deliver(ClientFrames.take(bytes, size));
    } else if (memory.tryAcquire(size)) {
      incomplete = ByteBuffer.allocate(size);
    } else {
      throw new ProtocolException("Too many large frames are arriving at once.");
    }
  }

  /** Copies as many bytes as fit, and returns true if {@code target} is full. */
  private static boolean fill(ByteBuffer target, ByteBuffer bytes) {
    var count = Math.min(target.remaining(), bytes.remaining());
    target.put(target.position(), bytes, bytes.position(), count);
    bytes.position(bytes.position() + count);
    return !target.position(target.position() + count).hasRemaining();
  }

  private void deliver(ByteBuffer frame) throws ProtocolException {
    if (frame.getInt() != ClientFrames.checksum(frame)) {
      throw new ProtocolException("A frame has no valid checksum.");
    }
    var type = frame.get();
    try {
      handler.onFrame(type, frame);
    } catch (BufferUnderflowException | IllegalArgumentException e) {
      var malformed = new ProtocolException("A frame of type " + type + " is malformed.");
      malformed.initCause(e);
      throw malformed;
    }
  }

  /** Frees the memory of an incomplete frame. */
  void discard() {
    if (incomplete != null) {
      memory.release(incomplete.capacity());
      incomplete = null;
    }
  }
}
