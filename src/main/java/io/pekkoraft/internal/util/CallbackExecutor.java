package io.pekkoraft.internal.util;

import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.Extension;
import org.jspecify.annotations.Nullable;
import scala.concurrent.ExecutionContextExecutor;

/**
 * Runs the callbacks of clients on {@code pekko-raft.client-dispatcher}, many of them in one task
 * of the dispatcher. A task for each one would cost more than most callbacks do.
 *
 * <p>A callback may block: when the callbacks queued behind it have waited for {@link #MAX_WAIT},
 * an additional task runs them. After the actor system has terminated, callbacks run in the common
 * pool, because dispatchers and timers have ended.
 */
final class CallbackExecutor implements ExecutionContextExecutor, Extension {
  private static final ExtensionKey<CallbackExecutor> ID =
      new ExtensionKey<>(CallbackExecutor::new);

  private static final DispatcherSelector CLIENTS =
      DispatcherSelector.fromConfig("pekko-raft.client-dispatcher");

  private static final Duration MAX_WAIT = Duration.ofMillis(10);

  private final ActorSystem<?> system;
  private final Queue<Runnable> callbacks = new ConcurrentLinkedQueue<>();

  /** The latest task, until it has run all callbacks. */
  private final AtomicReference<@Nullable Task> current = new AtomicReference<>();

  private final AtomicBoolean isCheckScheduled = new AtomicBoolean();

  private volatile Executor afterTermination = ForkJoinPool.commonPool();
  private volatile boolean hasTerminated;

  /**
   * True from the time a check is scheduled until all callbacks that were queued at that time have
   * started.
   */
  private volatile boolean isBehind;

  private CallbackExecutor(ActorSystem<?> system) {
    this.system = system;
    system.getWhenTerminated().thenRun(this::terminated);
  }

  static CallbackExecutor get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  private ExecutionContextExecutor dispatcher() {
    return system.dispatchers().lookup(CLIENTS);
  }

  /** Replaces the common pool. For simulations, which have one thread. */
  void useAfterTermination(Executor executor) {
    afterTermination = executor;
  }

  private void terminated() {
    // Set first, so that a concurrent execute() sees it if the loop misses its callback.
    hasTerminated = true;
    for (var next = callbacks.poll(); next != null; next = callbacks.poll()) {
      afterTermination.execute(next);
    }
  }

  @Override
  public void execute(Runnable callback) {
    callbacks.add(callback);
    if (hasTerminated) {
      terminated();
    } else if (!startFirst()
        && !isCheckScheduled.get()
        && isCheckScheduled.compareAndSet(false, true)) {
      scheduleCheck();
    }
  }

  /** Starts a task unless one is running, and returns whether it has done so. */
  private boolean startFirst() {
    if (current.get() != null) {
      return false;
    }
    var task = new Task();
    var isFirst = current.compareAndSet(null, task);
    if (isFirst) {
      dispatcher().execute(task);
    }
    return isFirst;
  }

  private final class Task implements Runnable {
    private volatile boolean hasBegun;

    @Override
    public void run() {
      hasBegun = true;
      for (var next = callbacks.poll(); next != null; next = callbacks.poll()) {
        CallbackExecutor.this.run(next);
      }
      // A callback that was added just before may not have started a task.
      if (current.compareAndSet(this, null) && !callbacks.isEmpty()) {
        startFirst();
      }
    }
  }

  private void run(Runnable callback) {
    try {
      callback.run();
    } catch (RuntimeException | LinkageError | StackOverflowError | AssertionError e) {
      reportFailure(e);
    }
  }

  private void scheduleCheck() {
    isBehind = true;
    callbacks.add(() -> isBehind = false);
    checkLater();
  }

  private void checkLater() {
    try {
      system.scheduler().scheduleOnce(MAX_WAIT, this::check, RaftDispatchers.timers(system));
    } catch (IllegalStateException e) {
      // The actor system is terminating.
    }
  }

  private void check() {
    if (isBehind) {
      var last = current.get();
      // If the last task has not begun, no thread is free, and more tasks would only pile up.
      if (last == null || last.hasBegun) {
        var task = new Task();
        current.set(task);
        dispatcher().execute(task);
      }
      checkLater();
    } else {
      isCheckScheduled.set(false);
      // A callback that was added just before may not have scheduled a check.
      if (!callbacks.isEmpty() && isCheckScheduled.compareAndSet(false, true)) {
        scheduleCheck();
      }
    }
  }

  @Override
  public void reportFailure(Throwable cause) {
    dispatcher().reportFailure(cause);
  }
}
