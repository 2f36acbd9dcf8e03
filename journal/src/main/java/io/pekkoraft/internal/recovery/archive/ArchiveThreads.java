package io.pekkoraft.internal.recovery.archive;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The executor for the work on the archive (the continuous backup), which may block indefinitely on
 * the archive's location, for example on a lost network mount. Every task gets a thread
 * immediately, so a hanging task does not delay other tasks. The threads are daemon threads, so
 * they do not keep the JVM alive, and they exit when they are idle. This class is thread-safe.
 */
final class ArchiveThreads implements Executor {
  private final Executor pool;

  /** The number of submitted tasks that have not finished. Guarded by {@code this}. */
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
    pool.execute(() -> {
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

  /**
   * Waits until all tasks have finished, including any tasks that they submit. Returns false if a
   * task is still running when the time limit expires or the thread is interrupted.
   */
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
