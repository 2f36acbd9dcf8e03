package io.pekkoraft.internal.core.transport.tcp;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Moves frames from a {@link SendQueue} to its channel, only as fast as the channel sends them,
 * because an urgent frame can't overtake what the channel has taken. Thread-safe.
 */
final class ChannelWriter extends ChannelInboundHandlerAdapter {
  private final Channel channel;
  private final SendQueue queue = new SendQueue();
  private final AtomicBoolean isFlushScheduled = new AtomicBoolean();

  ChannelWriter(Channel channel) {
    this.channel = channel;
    channel.pipeline().addLast(this);
    channel.closeFuture().addListener(closed -> queue.close());
  }

  Channel channel() {
    return channel;
  }

  boolean admit(MessageStream lane, boolean isUrgent) {
    return queue.admit(lane, isUrgent);
  }

  void send(MessageStream lane, boolean isUrgent, ByteBuf frame) {
    queue.add(lane, isUrgent, frame);
    scheduleFlush();
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (channel.isWritable()) {
      scheduleFlush();
    }
  }

  private void scheduleFlush() {
    if (isFlushScheduled.compareAndSet(false, true)) {
      try {
        channel.eventLoop().execute(this::flush);
      } catch (RejectedExecutionException e) { // The actor system is terminating.
        queue.close();
      }
    }
  }

  private void flush() {
    // Reset before the queue is drained, so that a frame added later schedules another flush.
    isFlushScheduled.set(false);
    while (channel.isWritable()) {
      var frame = queue.poll();
      if (frame == null) {
        break;
      }
      channel.write(frame, channel.voidPromise());
      if (!channel.isWritable()) {
        channel.flush();
      }
    }
    channel.flush();
  }

  /**
   * Makes the operating system drop the unsent bytes at the close, or they would compete with the
   * next connection.
   */
  void discardUnsent() {
    queue.close();
    try {
      channel.config().setOption(ChannelOption.SO_LINGER, 0);
    } catch (ChannelException e) {
      // The channel is already closed.
    }
  }
}
