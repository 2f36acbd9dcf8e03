package io.pekkoraft.internal.core.transport.tcp;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.codec.TooLongFrameException;
import java.nio.ByteOrder;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Splits the byte stream of an inbound connection into frames, using the length field of the {@link
 * FrameFormat}. Until the sender has identified itself with a {@link HelloFrame}, only small frames
 * are accepted, so that an unknown sender cannot make this node buffer much data.
 */
final class FrameDecoder extends LengthFieldBasedFrameDecoder {
  private static final int MAX_HELLO_BYTES = 4096;

  /**
   * The connection is closed if no frame is completed for this long. Nodes ping each other much
   * more often, and split large frames. Arriving bytes do not count, because after a corrupt length
   * all later frames look like the content of one frame.
   */
  private static final int MAX_SECONDS_WITHOUT_FRAME = 30;

  private final BooleanSupplier hasReceivedHello;
  private int secondsWithoutFrame;
  private Future<?> timer;

  FrameDecoder(int maxFrameBytes, BooleanSupplier hasReceivedHello) {
    super(maxFrameBytes, 0, FrameFormat.LENGTH_BYTES, 0, FrameFormat.LENGTH_BYTES);
    this.hasReceivedHello = hasReceivedHello;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    timer = context.executor().scheduleWithFixedDelay(() -> tick(context), 1, 1, TimeUnit.SECONDS);
  }

  private void tick(ChannelHandlerContext context) {
    if (++secondsWithoutFrame >= MAX_SECONDS_WITHOUT_FRAME) {
      context.close();
    }
  }

  @Override
  protected void handlerRemoved0(ChannelHandlerContext context) {
    timer.cancel(false);
  }

  @Override
  protected Object decode(ChannelHandlerContext context, ByteBuf in) throws Exception {
    var frame = super.decode(context, in);
    if (frame != null) {
      secondsWithoutFrame = 0;
    }
    return frame;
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
