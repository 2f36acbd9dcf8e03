package io.pekkoraft.testkit;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.dispatch.Mailbox;
import scala.Function0;
import scala.concurrent.BlockContext;
import scala.concurrent.CanAwait;
import scala.concurrent.ExecutionContext;

/**
 * The single-threaded event loop of a simulation. The seed determines which of the runnable tasks
 * is next. Virtual time advances only when no task can run, so a task takes no time unless {@link
 * Node#addTaskTime} is called.
 */
final class World {
  private static final int MAX_MAILBOX_SIZE = 10_000;
  private static final int STEPS_PER_MAILBOX_CHECK = 64;

  /**
   * The maximum number of tasks and events at one instant of virtual time. Actors that answer each
   * other's messages forever would otherwise keep the virtual time, and so every timeout, from
   * advancing.
   */
  static final int MAX_STEPS_PER_INSTANT = 1_000_000;

  /** The node whose code runs, or is booted, on this thread. */
  private static final ThreadLocal<Node> CURRENT = new ThreadLocal<>();

  private final Thread thread = Thread.currentThread();
  private final SplittableRandom seeds;
  private final SplittableRandom taskOrder;
  private final Trace trace;
  private final List<Task> runnable = new ArrayList<>();
  private final PriorityQueue<Event> events =
      new PriorityQueue<>(Comparator.comparingLong(Event::at).thenComparingLong(Event::number));
  private long now;
  private long nextEventNumber;
  private int stepsAtThisInstant;
  private int runningTasks;
  private Throwable failure;
  private volatile Throwable foreignThreadError;

  private record Task(Node node, Runnable body) {}

  World(long seed, Trace trace) {
    this.seeds = new SplittableRandom(seed);
    this.taskOrder = seeds.split();
    this.trace = trace;
    DeterministicJdk.seedThreadLocalRandom(seeds.nextLong());
  }

  /**
   * A separate source of random numbers for each component, so that a draw by one component does
   * not change the numbers that the others get.
   */
  SplittableRandom random() {
    return seeds.split();
  }

  /** Virtual nanoseconds since the start. */
  long now() {
    return now;
  }

  static Node currentNode() {
    return CURRENT.get();
  }

  /** Ends the run with this reason at the next step. */
  void fail(Throwable reason) {
    if (failure == null) {
      failure = reason;
    }
  }

  // Scheduling.

  /** Schedules an event of the simulation, such as a fault. */
  Cancellable after(long nanos, Runnable action) {
    return schedule(null, nanos, 0, action, null);
  }

  /**
   * Schedules a timer of a node; its action runs on {@code executor}.
   *
   * @param nanos the delay until the first run
   * @param periodNanos the delay between later runs; 0 for a timer that runs once
   */
  Cancellable schedule(
      Node node, long nanos, long periodNanos, Runnable action, ExecutionContext executor) {
    requireOwnThread("a timer");
    var event =
        new Event(node, now + Math.max(0, nanos), nextEventNumber++, periodNanos, action, executor);
    events.add(event);
    return event;
  }

  /** Queues a task of a node. Tasks of a process that has ended are dropped. */
  void execute(Node node, Runnable body) {
    requireOwnThread("a task");
    if (node.isAlive() && !node.park(body)) {
      runnable.add(new Task(node, body));
    }
  }

  /**
   * Rejects calls from other threads, because they would make the run depend on more than its seed.
   */
  private void requireOwnThread(String what) {
    if (Thread.currentThread() != thread) {
      var error =
          new IllegalStateException(
              "The thread " + Thread.currentThread().getName() + " has scheduled " + what + ".");
      foreignThreadError = error;
      throw error;
    }
  }

  /** Holds back the queued tasks that a paused or busy node can't run yet. */
  void parkAll(Node node) {
    runnable.removeIf(task -> task.node() == node && node.park(task.body()));
  }

  /** A timer of a node, or an event of the simulation itself if {@code node} is null. */
  private final class Event implements Cancellable {
    private final Node node;
    private final long at;
    private final long number;
    private final long periodNanos;
    private final Runnable action;
    private final ExecutionContext executor;
    private boolean done;
    private boolean cancelled;

    /** The next repetition of a periodic timer; null until this timer has run. */
    private Cancellable next;

    private Event(
        Node node,
        long at,
        long number,
        long periodNanos,
        Runnable action,
        ExecutionContext executor) {
      this.node = node;
      this.at = at;
      this.number = number;
      this.periodNanos = periodNanos;
      this.action = action;
      this.executor = executor;
    }

    private long at() {
      return at;
    }

    private long number() {
      return number;
    }

    private void fire() {
      if (done || (node != null && !node.isAlive())) {
        return;
      }
      if (node != null && node.park(this::fire)) {
        return; // The scheduler of a paused node is stopped as well, and continues later.
      }
      done = true;
      if (node == null) {
        action.run();
        return;
      }
      runAs(node, () -> executor.execute(periodNanos > 0 ? this::repeat : action));
    }

    /**
     * Runs a periodic timer with a fixed delay, not at a fixed rate, so that it fires only once
     * after a pause.
     */
    private void repeat() {
      action.run();
      if (!cancelled) {
        next = schedule(node, periodNanos, periodNanos, action, executor);
      }
    }

    @Override
    public boolean cancel() {
      cancelled = true;
      if (next != null) {
        return next.cancel();
      }
      var wasPending = !done;
      done = true;
      return wasPending;
    }

    @Override
    public boolean isCancelled() {
      return next != null ? next.isCancelled() : cancelled;
    }
  }

  // Running.

  /**
   * Runs until {@code condition} holds, or until {@code deadline}, in virtual nanoseconds. Returns
   * whether the condition holds.
   */
  boolean runUntil(BooleanSupplier condition, long deadline) {
    return runWithoutBlocking(
        () -> {
          while (true) {
            drain();
            throwFailure();
            if (condition.getAsBoolean()) {
              return true;
            }
            var next = events.peek();
            if (next == null || next.at() > deadline) {
              advanceTo(deadline);
              return false;
            }
            events.poll();
            advanceTo(next.at());
            countStep(next.node, next.action);
            next.fire();
          }
        });
  }

  private void advanceTo(long nanos) {
    if (nanos > now) {
      now = nanos;
      stepsAtThisInstant = 0;
    }
  }

  /**
   * Fails the run in a livelock, or if the {@link Watchdog} has found a hang. An actor may have
   * caught the watchdog's interrupt, and would block again with its next message.
   *
   * @param node null for an event of the simulation itself
   */
  private void countStep(Node node, Runnable body) {
    Watchdog.hangOfCurrentThread().ifPresent(this::fail);
    if (++stepsAtThisInstant > MAX_STEPS_PER_INSTANT) {
      fail(
          new AssertionError(
              "livelock: %d steps have run without virtual time advancing. The last step ran %s%s"
                  .formatted(
                      MAX_STEPS_PER_INSTANT, describe(body), node == null ? "" : " on " + node)));
    }
  }

  private static String describe(Runnable body) {
    return body instanceof Mailbox mailbox && mailbox.actor() != null
        ? "the actor " + mailbox.actor().self().path().toStringWithoutAddress()
        : "a callback of " + body.getClass().getNestHost().getName();
  }

  private void throwFailure() {
    if (foreignThreadError != null) {
      throw new IllegalStateException(
          "A thread outside the simulation has scheduled work. A test must not start threads or use"
              + " thread pools. "
              + foreignThreadError.getMessage(),
          foreignThreadError);
    }
    if (failure instanceof RuntimeException e) {
      throw e;
    }
    if (failure instanceof Error e) {
      throw e;
    }
    if (failure != null) {
      throw new IllegalStateException(failure);
    }
  }

  private void drain() {
    while (!runnable.isEmpty() && failure == null) {
      var last = runnable.size() - 1;
      var chosen = last == 0 ? 0 : taskOrder.nextInt(last + 1);
      var task = runnable.get(chosen);
      var moved = runnable.remove(last);
      if (chosen != last) {
        runnable.set(chosen, moved);
      }
      run(task);
    }
  }

  private void run(Task task) {
    if (!task.node().isAlive()) {
      return;
    }
    trace.step(now, task.node(), task.body());
    countStep(task.node(), task.body());
    requireBoundedMailbox(task);
    runningTasks++;
    try {
      runAs(task.node(), task.body());
      task.node().taskEnded();
    } catch (RuntimeException | AssertionError e) {
      fail(e);
    } catch (Throwable e) {
      fail(new AssertionError(task.node() + " was ended by " + e, e));
    } finally {
      runningTasks--;
    }
  }

  /**
   * Fails the run if a mailbox exceeds {@link #MAX_MAILBOX_SIZE}. Most tasks take no virtual time,
   * so only a mailbox that grows without a limit gets that long.
   */
  private void requireBoundedMailbox(Task task) {
    if (trace.steps() % STEPS_PER_MAILBOX_CHECK == 0
        && task.body() instanceof Mailbox mailbox
        && mailbox.numberOfMessages() > MAX_MAILBOX_SIZE + task.node().replayedEvents()) {
      fail(
          new AssertionError(
              "%s has a mailbox with %d messages; it seems to grow without limit"
                  .formatted(task.node(), mailbox.numberOfMessages())));
    }
  }

  /** Runs {@code body} with {@code node} as the {@link #currentNode}. */
  void runAs(Node node, Runnable body) {
    var before = CURRENT.get();
    CURRENT.set(node);
    try {
      body.run();
    } finally {
      CURRENT.set(before);
    }
  }

  /** Runs {@code body}, which boots the node. While it blocks, other tasks run. */
  void boot(Node node, Runnable body) {
    try {
      runWithoutBlocking(
          () -> {
            runAs(node, body);
            return null;
          });
    } catch (RuntimeException | Error e) {
      throwFailure(); // Prefer a recorded failure, because e may be only its consequence.
      throw e;
    }
  }

  /**
   * Runs {@code body}. Whenever it waits for a future, runs the queued tasks first, because the
   * simulation has no other thread that could complete the future.
   */
  private <T> T runWithoutBlocking(Supplier<T> body) {
    var drainBeforeWaiting =
        new BlockContext() {
          @Override
          public <R> R blockOn(Function0<R> awaited, CanAwait permission) {
            if (runningTasks > 0) {
              fail(
                  new IllegalStateException(
                      "An actor of "
                          + CURRENT.get()
                          + " makes a blocking call. Use a future and pipe its result to the"
                          + " actor."));
            }
            var before = CURRENT.get();
            drain();
            CURRENT.set(before);
            throwFailure(); // After a failure, no task runs any more.
            return awaited.apply();
          }
        };
    Function0<T> thunk = body::get;
    return BlockContext.withBlockContext(drainBeforeWaiting, thunk);
  }
}
