package io.pekkoraft.internal.recovery.archive;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The threads that may hang on the archive's location. Each task gets one at once, and none keeps
 * the JVM alive. Idle threads end. Thread-safe.
 */
final class ArchiveThreads implements Executor {
  private final Executor pool;

  /** Guarded by this. */
  private int runningTasks;

  ArchiveThreads(String name) {
    this.pool =
        new ThreadPoolExecutor(
            0,
            Integer.MAX_VALUE,
            10,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            body -> {
              var thread = new Thread(body, name);
              thread.setDaemon(true);
              return thread;
            });
  }

  @Override
  public void execute(Runnable task) {
    count(1);
    pool.execute(
        () -> {
          try {
            task.run();
          } finally {
            count(-1);
          }
        });
  }

  private synchronized void count(int change) {
    runningTasks += change;
    notifyAll();
  }

  /** Returns whether all tasks have ended within the limit, also those that they have started. */
  synchronized boolean awaitIdle(Duration limit) {
    var deadline = System.nanoTime() + limit.toNanos();
    try {
      while (runningTasks > 0 && deadline - System.nanoTime() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return runningTasks == 0;
  }
}
