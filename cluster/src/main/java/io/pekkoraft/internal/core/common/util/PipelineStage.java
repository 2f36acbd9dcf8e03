package io.pekkoraft.internal.core.common.util;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * A background thread that runs one task while the caller prepares the next task. It is meant for
 * work that runs without an actor system, such as restoring a backup. Only one caller at a time may
 * use an instance.
 *
 * <p>After a task has failed, {@link #start} and {@link #await} throw a {@link
 * java.util.concurrent.CompletionException} that contains the task's exception.
 */
public final class PipelineStage implements AutoCloseable {
  private final ExecutorService thread;
  private CompletableFuture<Void> running = CompletableFuture.completedFuture(null);

  public PipelineStage(String name) {
    this.thread = Executors.newSingleThreadExecutor(task -> new Thread(task, "pekko-raft-" + name));
  }

  /**
   * Starts a task on the background thread. This method first waits for the previous task to
   * complete, so that no work piles up in memory.
   */
  public void start(Runnable task) {
    await();
    running = CompletableFuture.runAsync(task, thread);
  }

  public void await() {
    running.join();
  }

  /**
   * Shuts down the thread and waits for the last task to complete, so that the caller can safely
   * delete the files that the task uses. A failure of the task is ignored.
   */
  @Override
  public void close() {
    thread.shutdown();
    running.exceptionally(failure -> null).join();
  }
}
