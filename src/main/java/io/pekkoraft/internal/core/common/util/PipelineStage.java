package io.pekkoraft.internal.core.common.util;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * A thread that runs one task while its caller prepares the next. It is for work without an actor
 * system, such as a restore. For one caller at a time. After a task has failed, {@link #start} and
 * {@link #await} throw a {@link java.util.concurrent.CompletionException} with its failure.
 */
public final class PipelineStage implements AutoCloseable {
  private final ExecutorService thread;
  private CompletableFuture<Void> running = CompletableFuture.completedFuture(null);

  public PipelineStage(String name) {
    this.thread = Executors.newSingleThreadExecutor(task -> new Thread(task, "pekko-raft-" + name));
  }

  /** Waits for the previous task first, so that no work piles up in memory. */
  public void start(Runnable task) {
    await();
    running = CompletableFuture.runAsync(task, thread);
  }

  public void await() {
    running.join();
  }

  /** Waits for the last task, whatever its result, so that the caller can delete its files. */
  @Override
  public void close() {
    thread.shutdown();
    running.exceptionally(failure -> null).join();
  }
}
