package io.pekkoraft.internal.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoHandlerFactory;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Observes when an event loop allows its {@link IoHandler} to sleep. */
@Timeout(60)
class PeerEventLoopPollingTest {
  private static final long WORK_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final AtomicInteger polls = new AtomicInteger();

  /** For each piece of work, how often the loop has polled between its end and the next sleep. */
  private final BlockingQueue<Integer> pollsBeforeSleep = new LinkedBlockingQueue<>();

  private volatile boolean hasWorked;
  private PeerEventLoop loop;

  private void startLoop(Duration busyPoll) {
    IoHandlerFactory handlers = thread -> observed(Sockets.best().ioHandlers().newHandler(thread));
    var threads = PeerEventLoop.threads("test");
    loop = new PeerEventLoop(null, task -> threads.newThread(task).start(), handlers, busyPoll);
  }

  private IoHandler observed(IoHandler handler) {
    return (IoHandler)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {IoHandler.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("run") && hasWorked) {
                record(((IoHandlerContext) arguments[0]).canBlock());
              }
              return method.invoke(handler, arguments);
            });
  }

  private void record(boolean maySleep) {
    if (maySleep) {
      hasWorked = false;
      pollsBeforeSleep.add(polls.getAndSet(0));
    } else {
      polls.incrementAndGet();
    }
  }

  private int workAndCountPolls() throws InterruptedException {
    loop.execute(
        () -> {
          var start = System.nanoTime();
          while (System.nanoTime() - start < WORK_NANOS) {
            Thread.onSpinWait();
          }
          hasWorked = true;
        });
    return pollsBeforeSleep.take();
  }

  @AfterEach
  void stop() throws InterruptedException {
    loop.shutdownGracefully(0, 60, TimeUnit.SECONDS).sync();
  }

  @Test
  @DisplayName("a loop that has been busy polls its connections, and then sleeps")
  void pollsAndThenSleeps() throws InterruptedException {
    startLoop(Duration.ofMillis(10));
    var count = 0;
    // On a busy machine, the time for polling may end while other threads run.
    for (var attempt = 0; attempt < 100 && count == 0; attempt++) {
      count = workAndCountPolls();
    }
    assertThat(count).isPositive();
  }

  @Test
  @DisplayName("without busy polling, a loop sleeps as soon as it has no work")
  void sleepsAtOnce() throws InterruptedException {
    startLoop(Duration.ZERO);
    assertThat(workAndCountPolls()).isZero();
  }
}
