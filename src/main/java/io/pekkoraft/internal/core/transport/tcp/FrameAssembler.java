package io.pekkoraft.internal.core.transport.tcp;

import io.netty.buffer.ByteBuf;
import io.pekkoraft.internal.core.transport.NodeTransport;
import java.net.ProtocolException;
import org.jspecify.annotations.Nullable;

/**
 * Reassembles a large frame. Its bytes, beginning with its length, arrive as the content of several
 * frames of {@link #TYPE}. A connection has at most one incomplete frame at a time. Not
 * thread-safe.
 */
final class FrameAssembler {
  static final int TYPE = 103;

  /** The maximum content of a fragment. It takes 16 ms at 16 Mbit/s. */
  static final int MAX_BYTES = 32 << 10;

  private final int maxFrameBytes;
  private @Nullable ByteBuf incomplete;

  FrameAssembler(int maxFrameBytes) {
    this.maxFrameBytes = maxFrameBytes;
  }

  /**
   * Adds the content of a fragment.
   *
   * @return the bytes of the completed frame after its length, which the caller has to release;
   *     null if fragments are missing
   */
  @Nullable ByteBuf add(ByteBuf content) throws ProtocolException {
    if (incomplete == null) {
      var length = content.isReadable(FrameFormat.LENGTH_BYTES) ? content.readUnsignedInt() : 0;
      if (length > maxFrameBytes) {
        throw new ProtocolException(
            "A frame has "
                + length
                + " bytes, but at most "
                + maxFrameBytes
                + " are allowed. Give "
                + NodeTransport.MAX_FRAME_SIZE
                + " the same value on all nodes.");
      }
      incomplete = content.alloc().buffer((int) length, (int) length);
    }
    if (content.readableBytes() > incomplete.maxWritableBytes()) {
      throw new ProtocolException("The fragments of a frame exceed its length.");
    }
    var frame = incomplete.writeBytes(content);
    if (frame.maxWritableBytes() > 0) {
      return null;
    }
    incomplete = null;
    return frame;
  }

  void close() {
    if (incomplete != null) {
      incomplete.release();
      incomplete = null;
    }
  }
}
