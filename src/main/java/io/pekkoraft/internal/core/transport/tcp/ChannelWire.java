package io.pekkoraft.internal.core.transport.tcp;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.pekkoraft.internal.core.transport.outside.Wire;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.NullMarked;

/** The TCP connection between an outside client and a node, on either side. */
@NullMarked
record ChannelWire(Channel channel) implements Wire {
  /**
   * The first byte of a client's connection, which tells the node that no other node is calling. A
   * node's connection starts with 0 or, with TLS, with 22.
   */
  static final byte PLAIN_CLIENT = (byte) 0xC1;

  static final byte TLS_CLIENT = (byte) 0xC2;

  /** Runs a task, unless the threads have stopped with their actor system. */
  static void runOn(Executor executor, Runnable task) {
    try {
      executor.execute(task);
    } catch (RejectedExecutionException _) {
      // The connection is closed as well.
    }
  }

  @Override
  public void execute(Runnable task) {
    runOn(channel.eventLoop(), task);
  }

  @Override
  public void write(byte[] bytes, Runnable whenDone) {
    channel.writeAndFlush(Unpooled.wrappedBuffer(bytes)).addListener(_ -> whenDone.run());
  }

  @Override
  public void close() {
    // Bypass the TLS handler, which would wait until the other side has read what is unsent.
    execute(() -> {
      var first = channel.pipeline().firstContext();
      var _ = (first == null ? channel : first).close();
    });
  }
}
