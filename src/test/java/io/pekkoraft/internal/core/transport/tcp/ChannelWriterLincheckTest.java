package io.pekkoraft.internal.core.transport.tcp;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.EventLoop;
import io.pekkoraft.Interleavings;
import io.pekkoraft.ModelChecked;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Uses the model checker Lincheck to test {@link ChannelWriter} and its {@link SendQueue} under
 * different interleavings of threads.
 */
@ModelChecked
class ChannelWriterLincheckTest {
  static {
    // Lincheck would take the generation of the proxy classes for an endless loop.
    new Link().send(MessageStream.REQUESTS);
  }

  /** A channel that records its frames. The scenario runs the tasks of its event loop. */
  private static final class Link {
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final List<ByteBuf> written = new ArrayList<>();
    private final ChannelWriter writer;
    private int flushed;

    Link() {
      var pipeline = proxy(ChannelPipeline.class, (self, method, arguments) -> self);
      var closeFuture = proxy(ChannelFuture.class, (self, method, arguments) -> self);
      var loop =
          proxy(EventLoop.class, (self, method, arguments) -> tasks.add((Runnable) arguments[0]));
      InvocationHandler channel =
          (self, method, arguments) ->
              switch (method.getName()) {
                case "pipeline" -> pipeline;
                case "closeFuture" -> closeFuture;
                case "eventLoop" -> loop;
                case "isWritable" -> true;
                case "voidPromise" -> null;
                case "config" -> throw new ChannelException("closed");
                case "write" -> {
                  written.add((ByteBuf) arguments[0]);
                  yield null;
                }
                case "flush" -> {
                  flushed = written.size();
                  yield self;
                }
                default -> throw new UnsupportedOperationException(method.getName());
              };
      writer = new ChannelWriter(proxy(Channel.class, channel));
    }

    ByteBuf send(MessageStream stream) {
      var frame = Unpooled.wrappedBuffer(new byte[1]);
      writer.send(stream, false, frame);
      return frame;
    }

    void runEventLoop() {
      Interleavings.runAll(tasks);
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
      // Lincheck calls equals on the objects that a scenario uses.
      InvocationHandler withEquals =
          (self, method, arguments) ->
              method.getName().equals("equals")
                  ? self == arguments[0]
                  : handler.invoke(self, method, arguments);
      return type.cast(
          Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, withEquals));
    }
  }

  @Test
  @DisplayName("a frame that is sent during a flush is flushed once, after those of its stream")
  void sendDuringFlush() {
    Interleavings.check(
        60,
        threads -> {
          var link = new Link();
          var first = link.send(MessageStream.REQUESTS);
          var second = new AtomicReference<ByteBuf>();
          threads.run(() -> second.set(link.send(MessageStream.REQUESTS)), link::runEventLoop);
          link.runEventLoop();
          assertEquals(2, link.flushed);
          assertSame(first, link.written.get(0));
          assertSame(second.get(), link.written.get(1));
        });
  }

  @Test
  @DisplayName("a frame that is sent while the connection is reset is released")
  void sendDuringReset() {
    Interleavings.check(
        40,
        threads -> {
          var link = new Link();
          var frame = new AtomicReference<ByteBuf>();
          threads.run(
              link.writer::discardUnsent, () -> frame.set(link.send(MessageStream.REQUESTS)));
          assertEquals(0, frame.get().refCnt());
        });
  }
}
