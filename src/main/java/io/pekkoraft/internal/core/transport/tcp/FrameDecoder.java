package io.pekkoraft.internal.core.transport.tcp;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.codec.TooLongFrameException;
import java.nio.ByteOrder;
import java.util.function.BooleanSupplier;

/**
 * Splits the byte stream of an inbound connection into frames, using the length field of the {@link
 * FrameFormat}. Until the sender has identified itself with a {@link HelloFrame}, only small frames
 * are accepted, so that an unknown sender cannot make this node buffer much data.
 */
final class FrameDecoder extends LengthFieldBasedFrameDecoder {
  private static final int MAX_HELLO_BYTES = 4096;

  private final BooleanSupplier hasReceivedHello;

  FrameDecoder(int maxFrameBytes, BooleanSupplier hasReceivedHello) {
    super(maxFrameBytes, 0, FrameFormat.LENGTH_BYTES, 0, FrameFormat.LENGTH_BYTES);
    this.hasReceivedHello = hasReceivedHello;
  }

  @Override
  protected long getUnadjustedFrameLength(ByteBuf in, int offset, int length, ByteOrder order) {
    var size = super.getUnadjustedFrameLength(in, offset, length, order);
    if (size > MAX_HELLO_BYTES && !hasReceivedHello.getAsBoolean()) {
      throw new TooLongFrameException(
          "The first frame has "
              + size
              + " bytes; at most "
              + MAX_HELLO_BYTES
              + " are allowed. The sender is probably not a node of Pekko Raft.");
    }
    return size;
  }
}
