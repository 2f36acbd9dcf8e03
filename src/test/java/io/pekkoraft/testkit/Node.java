package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.dispatch.Mailbox;
import scala.concurrent.ExecutionContext;

/**
 * One start of a process with one actor system. After the process is killed, none of its code runs
 * again.
 */
final class Node {
  private final World world;
  private final PeerId peer;
  private final int uid;
  private final Disk disk;
  private final Deque<Runnable> parked = new ArrayDeque<>();
  private ActorSystem<?> system;
  private double clockRate = 1;
  private long clockBase;
  private long clockSince;
  private boolean alive = true;
  private boolean paused;
  private long pausedUntil;
  private long busyUntil;
  private long ahead;
  private int replayed;

  /**
   * @param uid counts the starts of the peer's process
   * @param disk null for a client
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
   * Counts events that the journal replays. They enter one mailbox at once, so {@link World} raises
   * its limit for the size of mailboxes by their number.
   */
  void replays(int events) {
    replayed += events;
  }

  int replayed() {
    return replayed;
  }

  void kill() {
    alive = false;
    parked.clear();
  }

  void execute(Runnable task) {
    world.execute(this, task);
  }

  /** Pauses the process, like SIGSTOP: time advances, and none of its code runs. */
  void pause(long until) {
    paused = true;
    pausedUntil = Math.max(pausedUntil, until);
    world.parkAll(this);
  }

  /** Whether all pauses have ended. Pauses may overlap. */
  boolean mayContinue(long now) {
    return now >= pausedUntil;
  }

  boolean isPaused() {
    return paused;
  }

  /** Whether tasks wait because the node is paused or busy. */
  boolean isBehind() {
    return !parked.isEmpty();
  }

  void resume() {
    paused = false;
    runParked();
  }

  private void runParked() {
    var waiting = List.copyOf(parked);
    parked.clear();
    waiting.forEach(task -> world.execute(this, task));
  }

  /** Keeps the actors busy: timers continue and messages arrive, but none is handled. */
  void busy(long until) {
    busyUntil = Math.max(busyUntil, until);
    world.parkAll(this);
    world.after(busyUntil - world.now(), this::runParked);
  }

  /**
   * Adds to the duration of the running task. The node's clock is ahead of virtual time by this
   * duration until the task has ended.
   */
  void takes(long nanos) {
    ahead += nanos;
  }

  /** The time that the running task has taken so far. */
  long ahead() {
    return ahead;
  }

  /** Called after each task. Keeps the actors busy for the time that the task has taken. */
  void ran() {
    if (ahead > 0) {
      var took = ahead;
      ahead = 0;
      busy(world.now() + took);
    }
  }

  /** Keeps a task for later if the node is paused or busy. Returns whether the task was kept. */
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
    clockBase = nanoTime();
    clockSince = world.now();
    clockRate = rate;
  }

  /** The node's own monotonic clock, in nanoseconds. */
  long nanoTime() {
    return clockBase + (long) ((world.now() + ahead - clockSince) * clockRate);
  }

  Cancellable schedule(long nanos, long period, Runnable task, ExecutionContext executor) {
    return world.schedule(this, ahead + inWorldTime(nanos), inWorldTime(period), task, executor);
  }

  /**
   * Converts a duration on the node's clock to virtual time. Rounds up, because a timer that
   * expires too early would be set again and again.
   */
  private long inWorldTime(long nanos) {
    return (long) Math.ceil(nanos / clockRate);
  }

  @Override
  public String toString() {
    return peer + "." + uid;
  }
}
