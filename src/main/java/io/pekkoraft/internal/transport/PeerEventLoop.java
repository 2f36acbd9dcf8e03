package io.pekkoraft.internal.transport;

import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.FastThreadLocalThread;
import io.netty.util.concurrent.RejectedExecutionHandlers;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Function0;
import scala.concurrent.BlockContext;
import scala.concurrent.CanAwait;

/**
 * An event loop whose tasks may block, for example until a file is synced, if they wrap the call in
 * Scala's {@code blocking}. The loop normally runs on its first thread, and simply waits for a
 * short blocking call. During a long call, a second thread takes over the loop, so that a stalled
 * disk delays neither heartbeats nor other groups.
 */
final class PeerEventLoop extends SingleThreadIoEventLoop {
  private static final Logger LOG = LoggerFactory.getLogger(PeerEventLoop.class);

  /**
   * How long the loop runs tasks before it reads from the network again. Without this limit, busy
   * actors would starve the network I/O.
   */
  private static final long MAX_TASK_MILLIS = 1;

  /** When a blocking call has taken this long, the second thread takes over the loop. */
  private static final long LONG_CALL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /**
   * The value of {@link #runner} while the first thread is in a blocking call and the second has
   * not taken over. This thread is never started.
   */
  private static final Thread NO_RUNNER = new Thread("no-runner");

  /** The thread that runs the loop; null stands for the first thread. */
  private final AtomicReference<Thread> runner = new AtomicReference<>();

  private final SecondThread second = new SecondThread();
  private volatile boolean hasFirstReturned;

  // Only the thread that runs the loop uses the following fields.
  private boolean isReading;

  /**
   * @param first starts the first thread. Tasks may block only if that thread comes from the
   *     factory {@link #threads}
   */
  PeerEventLoop(IoEventLoopGroup parent, Executor first, IoHandlerFactory io) {
    super(
        parent, first, io, Integer.MAX_VALUE, RejectedExecutionHandlers.reject(), MAX_TASK_MILLIS);
  }

  static DefaultThreadFactory threads(String name) {
    return new DefaultThreadFactory(name, true) {
      @Override
      protected Thread newThread(Runnable task, String name) {
        return new FirstThread(task, name);
      }
    };
  }

  @Override
  protected void run() {
    if (Thread.currentThread() instanceof FirstThread first) {
      first.loop = this;
    }
    super.run();
  }

  @Override
  public boolean inEventLoop(Thread thread) {
    var other = runner.get();
    return other == null ? super.inEventLoop(thread) : thread == other;
  }

  @Override
  protected int runIo() {
    isReading = true;
    try {
      return super.runIo();
    } finally {
      isReading = false;
    }
  }

  /** Runs a call that may block, on the first thread. */
  private <T> T block(Function0<T> call) {
    if (isReading || !inEventLoop() || isShutdown()) {
      return call.apply(); // Another thread can't take over now.
    }
    second.watch();
    try {
      return call.apply();
    } finally {
      if (!runner.compareAndSet(NO_RUNNER, null)) {
        hasFirstReturned = true;
        try {
          execute(() -> {}); // Wakes the second thread.
        } finally {
          second.hasStopped.acquireUninterruptibly();
        }
      }
    }
  }

  private static final class FirstThread extends FastThreadLocalThread implements BlockContext {
    private PeerEventLoop loop;

    private FirstThread(Runnable task, String name) {
      super(task, name);
    }

    @Override
    public <T> T blockOn(Function0<T> call, CanAwait permission) {
      return loop.block(call);
    }
  }

  /**
   * Runs the loop during long blocking calls. While blocking calls occur, it wakes about every 10
   * ms to check whether the current one has become long.
   */
  private final class SecondThread extends FastThreadLocalThread implements BlockContext {
    private final Semaphore hasStopped = new Semaphore(0);

    /** The time at which the latest blocking call counts as long, by {@link System#nanoTime}. */
    private volatile long takeOverAt;

    private volatile boolean isAsleep;
    private boolean isStarted;

    private void watch() {
      takeOverAt = System.nanoTime() + LONG_CALL_NANOS;
      if (!isStarted) {
        setName(Thread.currentThread().getName() + "-second");
        setDaemon(true);
        start();
        isStarted = true;
        terminationFuture().addListener(ended -> LockSupport.unpark(this));
      }
      runner.set(NO_RUNNER);
      if (isAsleep) {
        LockSupport.unpark(this);
      }
    }

    @Override
    public void run() {
      while (!isTerminated()) {
        Thread.interrupted(); // With an interrupt, parking would not wait.
        var wait = takeOverAt - System.nanoTime();
        if (wait > 0) {
          LockSupport.parkNanos(this, wait);
        } else if (runner.compareAndSet(NO_RUNNER, this)) {
          runLoop();
        } else {
          isAsleep = true;
          if (runner.get() == null) {
            LockSupport.park(this);
          }
          isAsleep = false;
        }
      }
    }

    @Override
    public <T> T blockOn(Function0<T> call, CanAwait permission) {
      return call.apply();
    }

    private void runLoop() {
      while (!hasFirstReturned) {
        try {
          runIo();
          runAllTasks(TimeUnit.MILLISECONDS.toNanos(MAX_TASK_MILLIS));
        } catch (RuntimeException | Error e) { // For example, there is no memory left.
          LOG.error("An event loop of the peers failed, and continues", e);
        }
      }
      hasFirstReturned = false;
      runner.set(null);
      hasStopped.release();
    }
  }
}
