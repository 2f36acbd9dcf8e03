package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.handler.HandlerMode;
import io.pekkoraft.internal.core.common.util.SystemClock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.dispatch.Mailbox;
import scala.concurrent.ExecutionContext;

/**
 * A simulated process with one actor system, from its start until it is killed. After it has been
 * killed, its tasks and timers are dropped, and a restart creates a new {@code Node}.
 *
 * <p>The code of a node normally runs as <em>tasks</em>, such as one run of an actor's mailbox, in
 * the event loop of the {@link World}. A task that cannot run because the node is paused ({@link
 * #pauseUntil}) or busy ({@link #keepBusyUntil}) is <em>parked</em>, and is resubmitted later.
 *
 * <p><em>Virtual time</em> is the true time of the simulation. Each node has its own monotonic
 * clock, which can drift from virtual time, and its own wall clock, which can be skewed.
 */
final class Node implements SystemClock {
  /**
   * The wall-clock time at the start of every simulation, in microseconds since 1970. The value is
   * 1 January 2026.
   */
  static final long START_MICROS = 1_767_225_600_000_000L;

  private final World world;
  private final PeerId peer;
  private final int uid;
  private final Disk disk;
  private final Deque<Runnable> parked = new ArrayDeque<>();
  private ActorSystem<?> system;
  private double clockRate = 1;
  private long wallClockSkewNanos;
  private long clockAtRateChange;
  private long virtualTimeAtRateChange;
  private boolean alive = true;
  private boolean paused;
  private long pausedUntil;
  private long busyUntil;
  private long taskNanos;
  private int replayedEvents;

  /**
   * Creates a process whose actor system has not been started yet.
   *
   * @param uid 1 for the first start of the peer's process, 2 for the second, and so on
   * @param disk the peer's disk, or null for a process without a disk, such as a client
   */
  Node(World world, PeerId peer, int uid, Disk disk) {
    this.disk = disk;
    this.world = world;
    this.peer = peer;
    this.uid = uid;
  }

  PeerId peer() {
    return peer;
  }

  int uid() {
    return uid;
  }

  Disk disk() {
    return disk;
  }

  void system(ActorSystem<?> booted) {
    system = booted;
  }

  ActorSystem<?> system() {
    return system;
  }

  /** Returns where the peers of this node call their state machines. */
  HandlerMode handlerMode() {
    return NodeConfig.HANDLERS_IN_PLACE.orElse(false)
        ? HandlerMode.IN_PLACE
        : new HandlerMode(false, this::afterHandlerTime);
  }

  /**
   * Charges the time of the current task to one handler actor, so that the node stays responsive.
   */
  private void afterHandlerTime(Runnable completion) {
    var took = taskNanos;
    taskNanos = 0;
    if (took == 0) {
      completion.run();
    } else {
      world.after(took, () -> execute(completion));
    }
  }

  boolean isAlive() {
    return alive;
  }

  /**
   * Adds to the number of events that the journal has replayed on this node. {@link World} fails a
   * run if a mailbox grows beyond a limit. Replayed events all enter one mailbox at the same time,
   * so {@code World} raises that limit by this number.
   */
  void countReplayedEvents(int events) {
    replayedEvents += events;
  }

  int replayedEvents() {
    return replayedEvents;
  }

  void kill() {
    alive = false;
    parked.clear();
  }

  void execute(Runnable task) {
    world.execute(this, task);
  }

  /**
   * Pauses the process, like SIGSTOP: virtual time advances, but the node's tasks and timers wait.
   * The caller must call {@link #resume} when the pause has expired.
   */
  void pauseUntil(long untilNanos) {
    paused = true;
    pausedUntil = Math.max(pausedUntil, untilNanos);
    world.parkAll(this);
  }

  /**
   * Returns true if all pauses of this node have expired at the virtual time {@code now}. Pauses
   * may overlap.
   */
  boolean havePausesEnded(long now) {
    return now >= pausedUntil;
  }

  boolean isPaused() {
    return paused;
  }

  /** Returns true if tasks are waiting to run because the node is paused or busy. */
  boolean hasParkedTasks() {
    return !parked.isEmpty();
  }

  void resume() {
    paused = false;
    resubmitParkedTasks();
  }

  private void resubmitParkedTasks() {
    var waiting = List.copyOf(parked);
    parked.clear();
    waiting.forEach(task -> world.execute(this, task));
  }

  /**
   * Keeps the node's actors busy until the given virtual time. The timers of Pekko's scheduler
   * still fire and messages still arrive, but no actor processes its mailbox.
   */
  void keepBusyUntil(long untilNanos) {
    busyUntil = Math.max(busyUntil, untilNanos);
    world.parkAll(this);
    world.after(busyUntil - world.now(), this::resubmitParkedTasks);
  }

  /**
   * Adds to the simulated duration of the running task, for example to simulate a slow command
   * handler. Virtual time does not advance during a task, so the node adds this duration to the
   * readings of its own clocks until the task completes.
   */
  void addTaskTime(long nanos) {
    taskNanos += nanos;
  }

  /** Returns the simulated duration of the running task so far, in nanoseconds. */
  long taskNanos() {
    return taskNanos;
  }

  /**
   * Returns the virtual time in nanoseconds, plus the simulated duration of the running task so
   * far.
   */
  long virtualNanos() {
    return world.now() + taskNanos;
  }

  /**
   * Keeps the node's actors busy for the simulated duration of the task that has just completed.
   * {@link World} calls this method after each task.
   */
  void taskEnded() {
    if (taskNanos > 0) {
      var took = taskNanos;
      taskNanos = 0;
      keepBusyUntil(world.now() + took);
    }
  }

  /**
   * Parks the task if it cannot run yet, and returns whether it was parked. A paused node parks
   * every task; a busy node parks only the tasks that process a mailbox.
   */
  boolean park(Runnable task) {
    var waits = paused || world.now() < busyUntil && task instanceof Mailbox;
    if (waits) {
      parked.addLast(task);
    }
    return waits;
  }

  /**
   * Changes the speed of the node's monotonic clock from now on.
   *
   * @param rate the speed relative to virtual time. For example, a clock with the rate 1.01 runs 1%
   *     fast
   */
  void clockRate(double rate) {
    clockAtRateChange = nanoTime();
    virtualTimeAtRateChange = world.now();
    clockRate = rate;
  }

  /** Returns the time of the node's own monotonic clock, in nanoseconds. */
  @Override
  public long nanoTime() {
    return clockAtRateChange
        + (long) ((world.now() + taskNanos - virtualTimeAtRateChange) * clockRate);
  }

  /**
   * Sets the node's wall clock ahead of the true time by {@code skew}, or behind it if {@code skew}
   * is negative.
   */
  void wallClockSkew(Duration skew) {
    wallClockSkewNanos = skew.toNanos();
  }

  @Override
  public long wallMicros() {
    return START_MICROS + (world.now() + taskNanos + wallClockSkewNanos) / 1000;
  }

  @Override
  public <T> CompletableFuture<T> orTimeout(CompletableFuture<T> future, Duration timeout) {
    world.after(
        toVirtualNanos(timeout.toNanos()),
        () -> execute(() -> future.completeExceptionally(new TimeoutException())));
    return future;
  }

  Cancellable schedule(long nanos, long periodNanos, Runnable task, ExecutionContext executor) {
    return world.schedule(
        this, taskNanos + toVirtualNanos(nanos), toVirtualNanos(periodNanos), task, executor);
  }

  /**
   * Converts a duration on the node's clock to virtual time. The result is rounded up, because a
   * timer that expires too early would be rescheduled again and again.
   */
  private long toVirtualNanos(long nanos) {
    return (long) Math.ceil(nanos / clockRate);
  }

  @Override
  public String toString() {
    return peer + "." + uid;
  }
}
