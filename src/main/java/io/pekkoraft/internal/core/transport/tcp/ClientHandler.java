package io.pekkoraft.internal.core.transport.tcp;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderException;
import io.netty.util.concurrent.EventExecutor;
import io.pekkoraft.internal.core.transport.outside.ServedConnection;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * The Netty handler for the connection of an outside client. It hands the bytes to a thread for
 * clients, because the event loop also runs peers, whose heartbeats must not wait while a flood of
 * requests is deserialized. It reads further bytes only when that thread has handled the last ones.
 */
@NullMarked
final class ClientHandler extends ChannelInboundHandlerAdapter {
  /** Exceeded only when the client has hung up, because Netty then reads all that is left. */
  private static final int MAX_UNHANDLED_BYTES = 256 << 10;

  private final ServedConnection connection;
  private final EventExecutor thread;
  private final Consumer<Throwable> onRejected;
  private final AtomicInteger unhandledBytes = new AtomicInteger();
  private boolean hasRead;

  ClientHandler(ServedConnection connection, EventExecutor thread, Consumer<Throwable> onRejected) {
    this.connection = connection;
    this.thread = thread;
    this.onRejected = onRejected;
  }

  boolean isIdentified() {
    return connection.isIdentified();
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    var tick = ServedConnection.TICK.toMillis();
    var ticks = thread.scheduleWithFixedDelay(connection::tick, tick, tick, TimeUnit.MILLISECONDS);
    context
        .channel()
        .closeFuture()
        .addListener(_ ->
            ChannelWire.runOn(
                thread,
                () -> {
                  ticks.cancel(false);
                  connection.closed("The connection has closed.");
                }));
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    var bytes = (ByteBuf) message;
    hasRead = true;
    if (unhandledBytes.addAndGet(bytes.readableBytes()) > MAX_UNHANDLED_BYTES
        || !context.channel().isOpen()) {
      bytes.release();
      new ChannelWire(context.channel()).close();
    } else {
      thread.execute(() -> handle(context, bytes));
    }
  }

  private void handle(ChannelHandlerContext context, ByteBuf bytes) {
    try {
      if (context.channel().isOpen()) { // Otherwise, a flood of short connections would pile up.
        connection.received(bytes.nioBuffer());
      }
    } catch (RuntimeException e) {
      onRejected.accept(e);
      connection.closed("The connection has failed.");
      var _ = context.close();
    } finally {
      unhandledBytes.addAndGet(-bytes.readableBytes());
      bytes.release();
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    if (hasRead) {
      hasRead = false;
      ChannelWire.runOn(thread, () -> ChannelWire.runOn(context.executor(), context::read));
    } else {
      context.read();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
    if (failure instanceof DecoderException) {
      onRejected.accept(failure);
    }
    var _ = context.close();
  }
}
