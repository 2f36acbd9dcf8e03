package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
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
 * A simulated process with one actor system, from its start until it is killed. After that, none of
 * its code runs again; a restart creates a new {@code Node}.
 */
final class Node implements SystemClock {
  /** The wall clocks at the start of a simulation, in microseconds since 1970: 1 January 2026. */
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
   * @param uid 1 for the first start of the peer's process, 2 for the second, and so on
   * @param disk the peer's disk, or null if the process is a client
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

  boolean isAlive() {
    return alive;
  }

  /**
   * Counts events that the journal replays. They all enter one mailbox at the same time, so {@link
   * World} raises its limit for the size of mailboxes by their number.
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

  /** Pauses the process, like SIGSTOP: time advances, and none of its code runs. */
  void pauseUntil(long untilNanos) {
    paused = true;
    pausedUntil = Math.max(pausedUntil, untilNanos);
    world.parkAll(this);
  }

  /** Whether the last of the pauses, which may overlap, has ended. */
  boolean havePausesEnded(long now) {
    return now >= pausedUntil;
  }

  boolean isPaused() {
    return paused;
  }

  /** Whether tasks wait because the node is paused or busy. */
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

  /** Keeps the actors busy: timers continue and messages arrive, but none is handled. */
  void keepBusyUntil(long untilNanos) {
    busyUntil = Math.max(busyUntil, untilNanos);
    world.parkAll(this);
    world.after(busyUntil - world.now(), this::resubmitParkedTasks);
  }

  /**
   * Adds to the duration of the running task. The node's clock is ahead of virtual time by this
   * duration until the task has ended.
   */
  void addTaskTime(long nanos) {
    taskNanos += nanos;
  }

  /** The time that the running task has taken so far, in nanoseconds. */
  long taskNanos() {
    return taskNanos;
  }

  /** The virtual time, including the time that the running task has taken. */
  long virtualNanos() {
    return world.now() + taskNanos;
  }

  /** Called after each task. Keeps the actors busy for the time that the task has taken. */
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
   * @param rate the speed of the clock from now on; 1.01 is one per cent fast
   */
  void clockRate(double rate) {
    clockAtRateChange = nanoTime();
    virtualTimeAtRateChange = world.now();
    clockRate = rate;
  }

  /** The node's own monotonic clock, in nanoseconds. */
  @Override
  public long nanoTime() {
    return clockAtRateChange
        + (long) ((world.now() + taskNanos - virtualTimeAtRateChange) * clockRate);
  }

  /** Sets the wall clock so much ahead of the true time. */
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
   * Converts a duration on the node's clock to virtual time. Rounds up, because a timer that
   * expires too early would be set again and again.
   */
  private long toVirtualNanos(long nanos) {
    return (long) Math.ceil(nanos / clockRate);
  }

  @Override
  public String toString() {
    return peer + "." + uid;
  }
}
