package io.pekkoraft.internal.core.common.util;

import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.Extension;
import org.jspecify.annotations.Nullable;
import scala.concurrent.ExecutionContextExecutor;

/**
 * An executor that runs the application's callbacks on a dispatcher, with many callbacks in one
 * dispatcher task. A separate task for each callback would cost more than most callbacks do.
 *
 * <p>A callback may block. When the callbacks that are queued behind it have waited for {@link
 * #MAX_WAIT}, a timer (the backlog check) starts an additional task to run them. After the actor
 * system has terminated, callbacks normally run in the common fork-join pool, because dispatchers
 * and timers have stopped.
 */
final class CallbackExecutor implements ExecutionContextExecutor, Extension {
  private static final ExtensionKey<CallbackExecutor> ID =
      new ExtensionKey<>(system -> create(system, "pekko-raft.client-dispatcher"));

  private static final Duration MAX_WAIT = Duration.ofMillis(10);
  private static final ThreadLocal<Burst> BURST = ThreadLocal.withInitial(Burst::new);

  private final Supplier<ExecutionContextExecutor> dispatcher;
  private final Executor afterMaxWait;
  private final Queue<Runnable> callbacks = new ConcurrentLinkedQueue<>();

  /** The most recently started task, or null once that task has emptied the queue. */
  private final AtomicReference<@Nullable Task> current = new AtomicReference<>();

  private final AtomicBoolean isCheckScheduled = new AtomicBoolean();

  private final Executor afterTermination;
  private volatile boolean hasTerminated;

  /**
   * True if callbacks that were queued when the backlog check was scheduled are still waiting. In
   * that case the check may start an additional task.
   */
  private volatile boolean hasBacklog;

  /**
   * Creates an executor that runs callbacks on {@code dispatcher}.
   *
   * @param afterMaxWait an executor that runs a task after a delay of {@link #MAX_WAIT}
   * @param afterTermination the executor that runs the callbacks after {@link #terminated} was
   *     called
   */
  CallbackExecutor(
      Supplier<ExecutionContextExecutor> dispatcher,
      Executor afterMaxWait,
      Executor afterTermination) {
    this.dispatcher = dispatcher;
    this.afterMaxWait = afterMaxWait;
    this.afterTermination = afterTermination;
  }

  static CallbackExecutor create(ActorSystem<?> system, String dispatcherId) {
    var selector = DispatcherSelector.fromConfig(dispatcherId);
    // The library's simulator runs whole clusters deterministically on one thread, so a simulated
    // actor system must not use the common pool after termination.
    var isSimulated = system.settings().setup().get(SystemClock.Provided.class).isPresent();
    var executor =
        new CallbackExecutor(
            () -> system.dispatchers().lookup(selector),
            task ->
                SchedulerTimers.once(
                    system.scheduler(), MAX_WAIT, task, RaftDispatchers.timers(system)),
            isSimulated ? Runnable::run : ForkJoinPool.commonPool());
    system.getWhenTerminated().thenRun(executor::terminated);
    return executor;
  }

  /**
   * Returns the actor system's shared executor for client callbacks, which runs on {@code
   * pekko-raft.client-dispatcher}.
   */
  static CallbackExecutor get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /**
   * Hands all queued and future callbacks to the {@code afterTermination} executor. This method is
   * called when the actor system has terminated.
   */
  void terminated() {
    // Set the flag first: if the loop misses a concurrent callback, execute() sees the flag.
    hasTerminated = true;
    drainAfterTermination();
  }

  private void drainAfterTermination() {
    for (var next = callbacks.poll(); next != null; next = callbacks.poll()) {
      afterTermination.execute(next);
    }
  }

  @Override
  public void execute(Runnable callback) {
    callbacks.add(callback);
    if (hasTerminated) {
      drainAfterTermination();
    } else if ((isPutOff() || !startTaskIfIdle())
        && !isCheckScheduled.get()
        && isCheckScheduled.compareAndSet(false, true)) {
      beginBacklogCheck();
    }
  }

  /**
   * Runs {@code work}, and normally defers starting a task for the callbacks that it submits. See
   * {@link RaftDispatchers#withCallbacksTogether}.
   */
  static boolean together(BooleanSupplier work) {
    var burst = BURST.get();
    burst.isUnderWay = true;
    try {
      return work.getAsBoolean();
    } finally {
      burst.isUnderWay = false;
      var waiting = burst.waiting;
      burst.waiting = null;
      if (waiting != null) {
        waiting.startTaskIfIdle();
      }
    }
  }

  /**
   * Returns true if the current thread is inside {@link #together} and defers starting this
   * executor's task until it leaves that method. If the thread submits callbacks to several
   * executors inside that method, only the task of the first executor is deferred.
   */
  private boolean isPutOff() {
    var burst = BURST.get();
    if (burst.isUnderWay && burst.waiting == null) {
      burst.waiting = this;
    }
    return burst.waiting == this;
  }

  /**
   * The state of one thread for {@link #together}: whether the thread is inside that method, and
   * the executor whose task it has deferred.
   */
  private static final class Burst {
    private boolean isUnderWay;
    private @Nullable CallbackExecutor waiting;
  }

  /**
   * Starts a task that runs the queued callbacks, unless the most recently started task is still
   * active. Returns true if a task was started.
   */
  private boolean startTaskIfIdle() {
    if (current.get() != null) {
      return false;
    }
    var task = new Task();
    var isStarted = current.compareAndSet(null, task);
    if (isStarted) {
      dispatcher.get().execute(task);
    }
    return isStarted;
  }

  private final class Task implements Runnable {
    private volatile boolean hasStarted;

    @Override
    public void run() {
      hasStarted = true;
      for (var next = callbacks.poll(); next != null; next = callbacks.poll()) {
        CallbackExecutor.this.run(next);
      }
      // Check the queue again, because a concurrent execute() may have seen this task as running
      // and therefore started no new task.
      if (current.compareAndSet(this, null) && !callbacks.isEmpty()) {
        startTaskIfIdle();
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

  private void beginBacklogCheck() {
    hasBacklog = true;
    // Add a callback that clears the flag. It runs once all callbacks that are queued now have been
    // taken from the queue.
    callbacks.add(() -> hasBacklog = false);
    scheduleBacklogCheck();
  }

  private void scheduleBacklogCheck() {
    afterMaxWait.execute(this::checkBacklog);
  }

  private void checkBacklog() {
    if (hasBacklog) {
      var currentTask = current.get();
      // If the current task has not started yet, the dispatcher has no free thread, and further
      // tasks would only pile up.
      if (currentTask == null || currentTask.hasStarted) {
        var task = new Task();
        current.set(task);
        dispatcher.get().execute(task);
      }
      scheduleBacklogCheck();
    } else {
      isCheckScheduled.set(false);
      // Check the queue again, because a concurrent execute() may have seen this check as scheduled
      // and therefore scheduled no new check.
      if (!callbacks.isEmpty() && isCheckScheduled.compareAndSet(false, true)) {
        beginBacklogCheck();
      }
    }
  }

  @Override
  public void reportFailure(Throwable cause) {
    dispatcher.get().reportFailure(cause);
  }
}
