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
 * The single-threaded event loop of a simulation. It runs the actors, future callbacks and timers
 * of all simulated nodes, so that a run depends only on its seed and can be replayed.
 *
 * <p>A <em>task</em> is work that is ready to run on a node, such as one run of an actor's mailbox.
 * The seed determines which of the runnable tasks runs next. An <em>event</em> is an action that is
 * scheduled for a virtual time, such as a timer or an injected fault. Virtual time advances to the
 * next event only when no task can run, so a task takes no time unless {@link Node#addTaskTime} is
 * called.
 */
final class World {
  private static final int MAX_MAILBOX_SIZE = 10_000;
  private static final int STEPS_PER_MAILBOX_CHECK = 64;

  /**
   * The maximum number of tasks and events that may run at one instant of virtual time before the
   * run fails with a livelock. Without this limit, actors that answer each other's messages forever
   * would keep virtual time from advancing, and no timeout would ever expire.
   */
  static final int MAX_STEPS_PER_INSTANT = 1_000_000;

  /** The node that is currently running or starting on this thread. */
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
   * Returns a new random number generator that is derived from the seed. If a component has its own
   * generator, an additional draw by that component does not change the numbers that other
   * components receive.
   */
  SplittableRandom random() {
    return seeds.split();
  }

  /** Returns the virtual time, in nanoseconds since the start of the simulation. */
  long now() {
    return now;
  }

  static Node currentNode() {
    return CURRENT.get();
  }

  /** Records a failure, which aborts the run at the next step. Only the first failure is kept. */
  void fail(Throwable reason) {
    if (failure == null) {
      failure = reason;
    }
  }

  // Scheduling.

  /**
   * Schedules an event that belongs to no node, such as an injected fault, to run after {@code
   * nanos} of virtual time.
   */
  Cancellable after(long nanos, Runnable action) {
    return schedule(null, nanos, 0, action, null);
  }

  /**
   * Schedules a timer of a node. When the timer fires, its action runs on {@code executor}.
   *
   * @param nanos the delay until the first run
   * @param periodNanos the delay between later runs, or 0 for a timer that runs once
   */
  Cancellable schedule(
      Node node, long nanos, long periodNanos, Runnable action, ExecutionContext executor) {
    requireOwnThread("a timer");
    var event =
        new Event(node, now + Math.max(0, nanos), nextEventNumber++, periodNanos, action, executor);
    events.add(event);
    return event;
  }

  /**
   * Queues a task of a node. The task is dropped if the node is no longer alive, and is parked (set
   * aside for later) if the node cannot run it yet (see {@link Node#park}).
   */
  void execute(Node node, Runnable body) {
    requireOwnThread("a task");
    if (node.isAlive() && !node.park(body)) {
      runnable.add(new Task(node, body));
    }
  }

  /**
   * Rejects a call from any thread other than the simulation's thread, because such a call would
   * make the run depend on more than its seed.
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

  /**
   * Moves the queued tasks that a node cannot run yet from the run queue to the node's parked tasks
   * (see {@link Node#park}). A paused node runs no tasks at all. A node that is busy for a
   * simulated duration (see {@link Node#keepBusyUntil}) still runs timers and callbacks, but no
   * actor's mailbox.
   */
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

    /** The next repetition of a periodic timer, or null if no repetition has been scheduled. */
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
        // The scheduler of a paused node is paused as well, so the timer fires when the node
        // resumes.
        return;
      }
      done = true;
      if (node == null) {
        action.run();
        return;
      }
      runAs(node, () -> executor.execute(periodNanos > 0 ? this::repeat : action));
    }

    /**
     * Runs the action of a periodic timer, and schedules the next repetition unless the timer has
     * been canceled. The timer uses a fixed delay rather than a fixed rate, so it does not make up
     * for the repetitions that it missed while its node was paused.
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
   * Runs the simulation until {@code condition} holds or virtual time reaches {@code deadline}.
   *
   * @param deadline the virtual time in nanoseconds
   * @return true if the condition holds, or false if the deadline was reached first
   */
  boolean runUntil(BooleanSupplier condition, long deadline) {
    return runWithoutBlocking(() -> {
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
   * Counts one task or event, and fails the run if there is a livelock or if the {@link Watchdog}
   * has detected a hang. The hang is checked here because an actor may have caught the watchdog's
   * interrupt, and would block again on its next message.
   *
   * @param node the node that runs the step, or null for an event of the simulation itself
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
      fail(new AssertionError(task.node() + " was terminated by " + e, e));
    } finally {
      runningTasks--;
    }
  }

  /**
   * Fails the run if the task's mailbox has too many messages. The limit is {@link
   * #MAX_MAILBOX_SIZE} plus the number of persisted events that the node's Pekko Persistence
   * journal has replayed, because replayed events all enter one mailbox at the same time. Most
   * tasks take no virtual time, so a mailbox above the limit indicates unlimited growth. Only one
   * in {@code STEPS_PER_MAILBOX_CHECK} tasks is checked.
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

  /**
   * Runs {@code body}, which is startup code of the node. Whenever {@code body} waits for a Scala
   * future, the queued tasks are run.
   */
  void boot(Node node, Runnable body) {
    try {
      runWithoutBlocking(() -> {
        runAs(node, body);
        return null;
      });
    } catch (RuntimeException | Error e) {
      // Throw a recorded failure in preference to e, which may be only a consequence of that
      // failure.
      throwFailure();
      throw e;
    }
  }

  /**
   * Runs {@code body} in such a way that the queued tasks are run whenever {@code body} waits for a
   * Scala future. The simulation has no other thread that could complete the future. Such a wait
   * from inside a task fails the run.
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
            // Do not wait after a failure, because no task runs anymore to complete the future.
            throwFailure();
            return awaited.apply();
          }
        };
    Function0<T> thunk = body::get;
    return BlockContext.withBlockContext(drainBeforeWaiting, thunk);
  }
}
