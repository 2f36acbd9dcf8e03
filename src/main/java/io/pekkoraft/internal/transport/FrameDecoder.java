package io.pekkoraft.internal.transport;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.codec.TooLongFrameException;
import java.nio.ByteOrder;
import java.util.function.BooleanSupplier;

/** Divides the received bytes into frames. Before the hello, only small frames are accepted. */
final class FrameDecoder extends LengthFieldBasedFrameDecoder {
  private static final int MAX_HELLO_BYTES = 4096;

  private final BooleanSupplier isGreeted;

  FrameDecoder(int maxFrameBytes, BooleanSupplier isGreeted) {
    super(maxFrameBytes, 0, FrameFormat.LENGTH_BYTES, 0, FrameFormat.LENGTH_BYTES);
    this.isGreeted = isGreeted;
  }

  @Override
  protected long getUnadjustedFrameLength(ByteBuf in, int offset, int length, ByteOrder order) {
    var size = super.getUnadjustedFrameLength(in, offset, length, order);
    if (size > MAX_HELLO_BYTES && !isGreeted.getAsBoolean()) {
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
