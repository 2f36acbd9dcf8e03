package io.pekkoraft.internal.transport.tcp;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.nio.NioIoHandler;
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
 * Scala's {@code blocking}. The loop normally runs on its primary thread, and pauses during a short
 * blocking call. If a call takes 10 ms or longer, a standby thread runs the loop until the call
 * returns, so that a stalled disk delays neither heartbeats nor other groups.
 */
final class PeerEventLoop extends SingleThreadIoEventLoop {
  private static final Logger LOG = LoggerFactory.getLogger(PeerEventLoop.class);

  /**
   * How long the loop runs tasks before it reads from the network again. Without this limit, busy
   * actors would starve the network I/O.
   */
  private static final long MAX_TASK_MILLIS = 1;

  /** When a blocking call has taken this long, the standby thread takes over the loop. */
  private static final long LONG_CALL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /**
   * The value of {@link #runner} while the primary thread is in a blocking call and the standby
   * thread has not taken over. It is only a marker, and is never started.
   */
  private static final Thread NO_RUNNER = new Thread("no-runner");

  /** The thread that runs the loop; null stands for the primary thread. */
  private final AtomicReference<Thread> runner = new AtomicReference<>();

  private final StandbyThread standby = new StandbyThread();
  private volatile boolean hasBlockingCallReturned;

  /** Only the thread that runs the loop uses this field. */
  private boolean isRunningIo;

  /**
   * @param primary starts the primary thread. Tasks may block only if that thread comes from the
   *     factory {@link #threads}
   */
  private PeerEventLoop(IoEventLoopGroup parent, Executor primary, IoHandlerFactory io) {
    super(
        parent,
        primary,
        io,
        Integer.MAX_VALUE,
        RejectedExecutionHandlers.reject(),
        MAX_TASK_MILLIS);
  }

  static EventLoopGroup newGroup(String threadName, int threads, boolean isEpoll) {
    // Tasks may block only if there is a single loop. With several loops, a blocking task would
    // delay the groups on its loop even while the other loops are idle.
    var factory = threads == 1 ? threads(threadName) : new DefaultThreadFactory(threadName, true);
    var ioHandlers = isEpoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
    return new MultiThreadIoEventLoopGroup(threads, factory, ioHandlers) {
      @Override
      protected IoEventLoop newChild(Executor thread, IoHandlerFactory io, Object... arguments) {
        return new PeerEventLoop(this, thread, io);
      }
    };
  }

  private static DefaultThreadFactory threads(String name) {
    return new DefaultThreadFactory(name, true) {
      @Override
      protected Thread newThread(Runnable task, String name) {
        return new PrimaryThread(task, name);
      }
    };
  }

  @Override
  protected void run() {
    if (Thread.currentThread() instanceof PrimaryThread primary) {
      primary.loop = this;
    }
    super.run();
  }

  @Override
  public boolean inEventLoop(Thread thread) {
    var current = runner.get();
    return current == null ? super.inEventLoop(thread) : thread == current;
  }

  @Override
  protected int runIo() {
    isRunningIo = true;
    try {
      return super.runIo();
    } finally {
      isRunningIo = false;
    }
  }

  /** Runs a call that may block, on the primary thread. */
  private <T> T runBlockingCall(Function0<T> call) {
    if (isRunningIo || !inEventLoop() || isShutdown()) {
      return call.apply(); // The standby thread can't take over in these states.
    }
    standby.watchBlockingCall();
    try {
      return call.apply();
    } finally {
      if (!runner.compareAndSet(NO_RUNNER, null)) {
        hasBlockingCallReturned = true;
        try {
          execute(() -> {}); // Wakes the standby thread.
        } finally {
          standby.loopHandedBack.acquireUninterruptibly();
        }
      }
    }
  }

  private static final class PrimaryThread extends FastThreadLocalThread implements BlockContext {
    private PeerEventLoop loop;

    private PrimaryThread(Runnable task, String name) {
      super(task, name);
    }

    @Override
    public <T> T blockOn(Function0<T> call, CanAwait permission) {
      return loop.runBlockingCall(call);
    }
  }

  /**
   * Runs the loop during long blocking calls. While blocking calls occur, it wakes about every 10
   * ms to check whether the current one has become long.
   */
  private final class StandbyThread extends FastThreadLocalThread implements BlockContext {
    private final Semaphore loopHandedBack = new Semaphore(0);

    /** The time at which the latest blocking call counts as long, by {@link System#nanoTime}. */
    private volatile long takeOverAt;

    private volatile boolean isParked;
    private boolean isStarted;

    private void watchBlockingCall() {
      takeOverAt = System.nanoTime() + LONG_CALL_NANOS;
      if (!isStarted) {
        setName(Thread.currentThread().getName() + "-standby");
        setDaemon(true);
        start();
        isStarted = true;
        terminationFuture().addListener(ended -> LockSupport.unpark(this));
      }
      runner.set(NO_RUNNER);
      if (isParked) {
        LockSupport.unpark(this);
      }
    }

    @Override
    public void run() {
      while (!isTerminated()) {
        Thread.interrupted(); // An interrupt would end the parking at once.
        var waitNanos = takeOverAt - System.nanoTime();
        if (waitNanos > 0) {
          LockSupport.parkNanos(this, waitNanos);
        } else if (runner.compareAndSet(NO_RUNNER, this)) {
          runLoop();
        } else {
          isParked = true;
          if (runner.get() == null) {
            LockSupport.park(this);
          }
          isParked = false;
        }
      }
    }

    @Override
    public <T> T blockOn(Function0<T> call, CanAwait permission) {
      return call.apply();
    }

    private void runLoop() {
      while (!hasBlockingCallReturned) {
        try {
          runIo();
          runAllTasks(TimeUnit.MILLISECONDS.toNanos(MAX_TASK_MILLIS));
        } catch (RuntimeException | Error e) { // For example, there is no memory left.
          LOG.error(
              "The event loop on thread {} caught an unexpected error, and continues. If the error"
                  + " is an OutOfMemoryError, give the JVM more memory; otherwise report it as a"
                  + " bug",
              getName(),
              e);
        }
      }
      hasBlockingCallReturned = false;
      runner.set(null);
      loopHandedBack.release();
    }
  }
}
