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
 * Moves the frames of one outbound connection from its {@link SendQueue} to its Netty channel.
 *
 * <p>Frames are moved only while the channel is writable, so that any backlog stays in the queue.
 * An urgent frame, such as a heartbeat, can overtake frames in the queue, but cannot overtake
 * frames that have already been written to the channel. Thread-safe.
 */
final class ChannelWriter extends ChannelInboundHandlerAdapter {
  private final Channel channel;
  private final SendQueue queue = new SendQueue();
  private final LinkSpeed speed = new LinkSpeed();
  private final AtomicBoolean isFlushScheduled = new AtomicBoolean();

  ChannelWriter(Channel channel) {
    this.channel = channel;
    channel.pipeline().addLast(this);
    channel.closeFuture().addListener(closed -> queue.close());
  }

  Channel channel() {
    return channel;
  }

  boolean admit(MessageStream stream, boolean isUrgent) {
    return queue.admit(stream, isUrgent);
  }

  void send(MessageStream stream, boolean isUrgent, ByteBuf frame) {
    queue.add(stream, isUrgent, frame);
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
    // Reset the flag before draining the queue, so that a frame added later schedules another
    // flush.
    isFlushScheduled.set(false);
    var now = System.nanoTime();
    while (channel.isWritable()) {
      var frame = queue.poll(speed.isFast(now));
      if (frame == null) {
        break;
      }
      speed.sent(frame.readableBytes(), now);
      channel.write(frame, channel.voidPromise());
      if (!channel.isWritable()) {
        channel.flush();
      }
    }
    channel.flush();
  }

  /**
   * Drops the queued frames, and makes the operating system discard its unsent bytes when the
   * channel is closed. Otherwise the old bytes would compete for bandwidth with the next
   * connection.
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
