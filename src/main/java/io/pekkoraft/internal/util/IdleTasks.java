package io.pekkoraft.internal.util;

import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;

/**
 * Tasks that an event loop runs when it has nothing else to do. A busy loop runs them after a short
 * delay. Only the thread that currently runs the loop may use an instance.
 */
public final class IdleTasks {
  private static final ThreadLocal<IdleTasks> OF_THREAD = new ThreadLocal<>();

  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private long firstAddedAtNanos;

  /** The idle tasks of the event loop that the calling thread runs; empty on any other thread. */
  public static Optional<IdleTasks> ofCurrentThread() {
    return Optional.ofNullable(OF_THREAD.get());
  }

  /** Runs {@code loop} on the calling thread. Meanwhile, {@link #ofCurrentThread} returns this. */
  public void bindWhile(Runnable loop) {
    OF_THREAD.set(this);
    try {
      loop.run();
    } finally {
      OF_THREAD.remove();
    }
  }

  public void add(Runnable task) {
    if (tasks.isEmpty()) {
      firstAddedAtNanos = System.nanoTime();
    }
    tasks.add(task);
  }

  public boolean isEmpty() {
    return tasks.isEmpty();
  }

  /** When the oldest task was added, by {@link System#nanoTime}; undefined if there is no task. */
  public long firstAddedAtNanos() {
    return firstAddedAtNanos;
  }

  /** Runs and removes all tasks, oldest first. */
  public void runAll() {
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }
  }
}
