package io.pekkoraft.internal.transport.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.util.ReferenceCountUtil;
import java.net.InetAddress;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import scala.concurrent.BlockContext;

class PeerEventLoopTest {
  private final Sockets sockets = Sockets.best();
  private final EventLoopGroup group = sockets.newLoops("test", 1);
  private final EventLoop loop = group.next();

  @AfterEach
  void stop() throws InterruptedException {
    group.shutdownGracefully(0, 60, TimeUnit.SECONDS);
    assertThat(group.awaitTermination(60, TimeUnit.SECONDS)).isTrue();
  }

  /** Runs {@code call} on the loop as a task that declares itself blocking; returns its result. */
  private <T> T runBlocking(Callable<T> call) throws Exception {
    return loop.submit(() -> BlockContext.current().<T>blockOn(() -> callUnchecked(call), null))
        .get(60, TimeUnit.SECONDS);
  }

  private static <T> T callUnchecked(Callable<T> call) {
    try {
      return call.call();
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  @DisplayName(
      "while a task blocks, the standby thread runs the next tasks; afterwards the primary thread"
          + " takes over again")
  void runsTasksWhileOneBlocks() throws Exception {
    var primaryThread = loop.submit(Thread::currentThread).get();
    for (var i = 0; i < 3; i++) {
      var threadWhileBlocked = runBlocking(() -> threadThatRunsNextTask());
      assertThat(threadWhileBlocked).isNotNull().isNotSameAs(primaryThread);
      assertThat(threadThatRunsNextTask()).isSameAs(primaryThread);
    }
  }

  /** Submits a task and returns its thread; null if the loop does not regard it as its own. */
  private Thread threadThatRunsNextTask() throws Exception {
    return loop.submit(() -> loop.inEventLoop() ? Thread.currentThread() : null).get();
  }

  @Test
  @DisplayName("while a task blocks, connections are accepted and read")
  void servesConnectionsWhileTaskBlocks() throws Exception {
    var received = new CountDownLatch(1);
    var server =
        new ServerBootstrap()
            .group(group)
            .channel(sockets.server())
            .childHandler(
                new ChannelInboundHandlerAdapter() {
                  @Override
                  public void channelRead(ChannelHandlerContext context, Object message) {
                    ReferenceCountUtil.release(message);
                    received.countDown();
                  }
                })
            .bind(InetAddress.getLoopbackAddress(), 0)
            .sync()
            .channel();

    var isReceived =
        runBlocking(
            () -> {
              var client =
                  new Bootstrap()
                      .group(group)
                      .channel(sockets.client())
                      .handler(new ChannelInboundHandlerAdapter())
                      .connect(server.localAddress());
              client.addListener(
                  connected ->
                      client
                          .channel()
                          .writeAndFlush(client.channel().alloc().buffer().writeInt(1)));
              return received.await(60, TimeUnit.SECONDS);
            });
    assertThat(isReceived).isTrue();
  }

  @Test
  @DisplayName("no two threads run tasks at the same time")
  void tasksNeverOverlap() throws Exception {
    var tasks = 20_000;
    var done = new int[1]; // Not atomic, so that overlapping tasks would lose increments.
    for (var i = 1; i <= tasks; i++) {
      loop.execute(() -> done[0]++);
      if (i % 2000 == 0) {
        runBlocking(() -> loop.submit(() -> done[0]).get());
      }
    }
    assertThat(loop.submit(() -> done[0]).get()).isEqualTo(tasks);
  }

  @Test
  @DisplayName(
      "a loop that is stopped while a task blocks terminates only after that task has finished")
  void stopWaitsForBlockedTask() throws Exception {
    var stopping =
        runBlocking(
            () -> {
              var termination = group.shutdownGracefully(0, 60, TimeUnit.SECONDS);
              loop.submit(() -> {}).get();
              assertThat(termination.isDone()).isFalse();
              return termination;
            });
    assertThat(stopping.await(60, TimeUnit.SECONDS)).isTrue();
  }
}
