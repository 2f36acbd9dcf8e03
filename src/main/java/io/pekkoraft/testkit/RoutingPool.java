package io.pekkoraft.testkit;

import java.util.Collection;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The replacement for the default pool of {@code CompletableFuture}; see {@link DeterministicJdk}.
 * A callback of a simulated node runs in that node, and every other call goes to the original pool.
 *
 * <p>The class must extend {@code ForkJoinPool}, because {@code CompletableFuture} schedules its
 * timeouts through a method of that class that cannot be overridden.
 */
final class RoutingPool extends ForkJoinPool {
  private final ForkJoinPool original;

  RoutingPool(ForkJoinPool original) {
    this.original = original;
  }

  @Override
  public void execute(Runnable task) {
    Node node = World.currentNode();
    if (node == null) {
      original.execute(task);
    } else {
      node.execute(task);
    }
  }

  @Override
  public <T> T invoke(ForkJoinTask<T> task) {
    return original.invoke(task);
  }

  @Override
  public void execute(ForkJoinTask<?> task) {
    original.execute(task);
  }

  @Override
  public <T> ForkJoinTask<T> submit(ForkJoinTask<T> task) {
    return original.submit(task);
  }

  @Override
  public <T> ForkJoinTask<T> submit(Callable<T> task) {
    return original.submit(task);
  }

  @Override
  public <T> ForkJoinTask<T> submit(Runnable task, T result) {
    return original.submit(task, result);
  }

  @Override
  public ForkJoinTask<?> submit(Runnable task) {
    return original.submit(task);
  }

  @Override
  public <T> ForkJoinTask<T> externalSubmit(ForkJoinTask<T> task) {
    return original.externalSubmit(task);
  }

  @Override
  public <T> ForkJoinTask<T> lazySubmit(ForkJoinTask<T> task) {
    return original.lazySubmit(task);
  }

  @Override
  public int setParallelism(int size) {
    return original.setParallelism(size);
  }

  @Override
  public <T> List<Future<T>> invokeAllUninterruptibly(Collection<? extends Callable<T>> tasks) {
    return original.invokeAllUninterruptibly(tasks);
  }

  @Override
  public <T> List<Future<T>> invokeAll(Collection<? extends Callable<T>> tasks)
      throws InterruptedException {
    return original.invokeAll(tasks);
  }

  @Override
  public <T> List<Future<T>> invokeAll(
      Collection<? extends Callable<T>> tasks, long timeout, TimeUnit unit)
      throws InterruptedException {
    return original.invokeAll(tasks, timeout, unit);
  }

  @Override
  public <T> T invokeAny(Collection<? extends Callable<T>> tasks)
      throws InterruptedException, ExecutionException {
    return original.invokeAny(tasks);
  }

  @Override
  public <T> T invokeAny(Collection<? extends Callable<T>> tasks, long timeout, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    return original.invokeAny(tasks, timeout, unit);
  }

  @Override
  public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
    return original.schedule(task, delay, unit);
  }

  @Override
  public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
    return original.schedule(task, delay, unit);
  }

  @Override
  public ScheduledFuture<?> scheduleAtFixedRate(
      Runnable task, long initialDelay, long period, TimeUnit unit) {
    return original.scheduleAtFixedRate(task, initialDelay, period, unit);
  }

  @Override
  public ScheduledFuture<?> scheduleWithFixedDelay(
      Runnable task, long initialDelay, long delay, TimeUnit unit) {
    return original.scheduleWithFixedDelay(task, initialDelay, delay, unit);
  }

  @Override
  public <V> ForkJoinTask<V> submitWithTimeout(
      Callable<V> task,
      long timeout,
      TimeUnit unit,
      @Nullable Consumer<? super ForkJoinTask<V>> onTimeout) {
    return original.submitWithTimeout(task, timeout, unit, onTimeout);
  }

  @Override
  public void cancelDelayedTasksOnShutdown() {
    original.cancelDelayedTasksOnShutdown();
  }

  @Override
  public ForkJoinWorkerThreadFactory getFactory() {
    return original.getFactory();
  }

  @Override
  public Thread.@Nullable UncaughtExceptionHandler getUncaughtExceptionHandler() {
    return original.getUncaughtExceptionHandler();
  }

  @Override
  public int getParallelism() {
    return original.getParallelism();
  }

  @Override
  public int getPoolSize() {
    return original.getPoolSize();
  }

  @Override
  public boolean getAsyncMode() {
    return original.getAsyncMode();
  }

  @Override
  public int getRunningThreadCount() {
    return original.getRunningThreadCount();
  }

  @Override
  public int getActiveThreadCount() {
    return original.getActiveThreadCount();
  }

  @Override
  public boolean isQuiescent() {
    return original.isQuiescent();
  }

  @Override
  public long getStealCount() {
    return original.getStealCount();
  }

  @Override
  public long getQueuedTaskCount() {
    return original.getQueuedTaskCount();
  }

  @Override
  public int getQueuedSubmissionCount() {
    return original.getQueuedSubmissionCount();
  }

  @Override
  public long getDelayedTaskCount() {
    return original.getDelayedTaskCount();
  }

  @Override
  public boolean hasQueuedSubmissions() {
    return original.hasQueuedSubmissions();
  }

  @Override
  public String toString() {
    return original.toString();
  }

  @Override
  public void shutdown() {
    original.shutdown();
  }

  @Override
  public List<Runnable> shutdownNow() {
    return original.shutdownNow();
  }

  @Override
  public boolean isTerminated() {
    return original.isTerminated();
  }

  @Override
  public boolean isTerminating() {
    return original.isTerminating();
  }

  @Override
  public boolean isShutdown() {
    return original.isShutdown();
  }

  @Override
  public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
    return original.awaitTermination(timeout, unit);
  }

  @Override
  public boolean awaitQuiescence(long timeout, TimeUnit unit) {
    return original.awaitQuiescence(timeout, unit);
  }

  @Override
  public void close() {
    original.close();
  }
}
