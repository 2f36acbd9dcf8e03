package io.pekkoraft.internal.core.transport.tcp;

import io.netty.buffer.ByteBuf;
import io.pekkoraft.internal.core.transport.NodeTransport;
import java.net.ProtocolException;
import org.jspecify.annotations.Nullable;

/**
 * Reassembles a large frame from its fragments, on the receiving side of a connection.
 *
 * <p>{@link SendQueue} splits a large frame so that small frames, such as heartbeats, can be sent
 * between the fragments. Each fragment is itself a frame of type {@link #TYPE}. Together, the
 * contents of the fragments form the original frame, starting with its length field. A connection
 * has at most one incomplete frame at a time. Not thread-safe.
 */
final class FrameAssembler {
  static final int TYPE = 103;

  /**
   * The maximum size of a fragment's content, in bytes. The size determines how long one fragment
   * can delay a heartbeat, for example 16 ms at 16 Mbit/s.
   */
  static final int MAX_BYTES = 32 << 10;

  private final int maxFrameBytes;
  private @Nullable ByteBuf incomplete;

  FrameAssembler(int maxFrameBytes) {
    this.maxFrameBytes = maxFrameBytes;
  }

  /**
   * Appends the content of a fragment to the frame that is being reassembled.
   *
   * @return the completed frame without its length field, which the caller must release, or null if
   *     more fragments are needed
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
