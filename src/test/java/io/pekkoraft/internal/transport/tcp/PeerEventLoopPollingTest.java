package io.pekkoraft.internal.transport.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.nio.NioIoHandler;
import io.pekkoraft.internal.util.IdleTasks;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Observes when an event loop allows its {@link IoHandler} to sleep. */
@Timeout(60)
class PeerEventLoopPollingTest {
  private static final long WORK_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final Duration BUSY_POLL = Duration.ofMillis(10);

  /** Other processes can delay the loop, which changes for how long it polls in one attempt. */
  private static final int MAX_ATTEMPTS = 100;

  private final AtomicInteger polls = new AtomicInteger();

  /** For each piece of work, how often the loop has polled between its end and the next sleep. */
  private final BlockingQueue<Integer> pollsBeforeSleep = new LinkedBlockingQueue<>();

  private volatile boolean hasWorked;
  private volatile Runnable onPoll = () -> {};
  private PeerEventLoop loop;

  private static Stream<IoHandlerFactory> sockets() {
    return Stream.of(Sockets.best().ioHandlers(), NioIoHandler.newFactory());
  }

  private void startLoop(IoHandlerFactory sockets, Duration busyPoll) {
    IoHandlerFactory handlers = thread -> observed(sockets.newHandler(thread));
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
      onPoll.run();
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

  @ParameterizedTest
  @MethodSource("sockets")
  @DisplayName("a loop that has been busy polls its connections, and then sleeps")
  void pollsAndThenSleeps(IoHandlerFactory sockets) throws InterruptedException {
    startLoop(sockets, BUSY_POLL);
    assertThat(workUntilLoopPolls()).isPositive();
  }

  private int workUntilLoopPolls() throws InterruptedException {
    var count = 0;
    for (var attempt = 0; attempt < MAX_ATTEMPTS && count == 0; attempt++) {
      count = workAndCountPolls();
    }
    return count;
  }

  @Test
  @DisplayName("a task that arrives while the loop polls runs before the next poll")
  void taskEndsPolling() throws Exception {
    startLoop(Sockets.best().ioHandlers(), BUSY_POLL);
    var pollsBeforeTask = new CompletableFuture<Integer>();
    onPoll =
        () -> {
          onPoll = () -> {};
          loop.execute(() -> pollsBeforeTask.complete(polls.get()));
        };
    workUntilLoopPolls();
    assertThat(pollsBeforeTask.get()).isOne();
  }

  @Test
  @DisplayName("a loop that has been idle for a while sleeps at once after a short task")
  void stopsPollingWhenIdle() throws InterruptedException {
    startLoop(Sockets.best().ioHandlers(), BUSY_POLL);
    var count = workUntilLoopPolls();
    for (var attempt = 0; attempt < MAX_ATTEMPTS && count > 0; attempt++) {
      loop.schedule(() -> hasWorked = true, 50, TimeUnit.MILLISECONDS);
      count = pollsBeforeSleep.take();
    }
    assertThat(count).isZero();
  }

  /** Adds an idle task, and returns how often the loop has polled until that task runs. */
  private int pollsBeforeIdleTask() throws Exception {
    var count = new CompletableFuture<Integer>();
    loop.execute(
        () -> {
          IdleTasks.ofCurrentThread().orElseThrow().add(() -> count.complete(polls.get()));
          hasWorked = true;
        });
    pollsBeforeSleep.take();
    return count.get();
  }

  @Test
  @DisplayName("without busy polling, an idle task runs after one poll that finds no work")
  void idleTaskRunsWhenIdle() throws Exception {
    startLoop(Sockets.best().ioHandlers(), Duration.ZERO);
    var counts = new int[MAX_ATTEMPTS];
    for (var attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      counts[attempt] = pollsBeforeIdleTask();
    }
    // A poll may also find the loop's own wake-up signal, so only the median is certain.
    Arrays.sort(counts);
    assertThat(counts[MAX_ATTEMPTS / 2]).isOne();
  }

  @Test
  @DisplayName("an idle task waits while other work arrives")
  void idleTaskWaitsForOtherWork() throws Exception {
    startLoop(Sockets.best().ioHandlers(), Duration.ZERO);
    onPoll =
        () -> {
          if (polls.get() == 1) {
            loop.execute(() -> {});
          }
        };
    var count = 0;
    // If the loop is delayed, the task is overdue at the first poll.
    for (var attempt = 0; attempt < MAX_ATTEMPTS && count < 2; attempt++) {
      count = pollsBeforeIdleTask();
    }
    assertThat(count).isGreaterThan(1);
  }

  @Test
  @DisplayName("without busy polling, a loop sleeps as soon as it has no work")
  void sleepsAtOnce() throws InterruptedException {
    startLoop(Sockets.best().ioHandlers(), Duration.ZERO);
    assertThat(workAndCountPolls()).isZero();
  }
}
