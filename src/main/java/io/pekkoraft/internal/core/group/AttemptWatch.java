package io.pekkoraft.internal.core.group;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;

/**
 * Checks attempts periodically, with one timer for all of them. Unlike a timeout, a check can start
 * another attempt and still leave the first one open. Thread-safe and lock-free.
 */
@NullMarked
final class AttemptWatch {
  private final Executor afterInterval;
  private final Queue<Attempt> attempts = new ConcurrentLinkedQueue<>();
  private final AtomicInteger count = new AtomicInteger();
  private final AtomicBoolean isScheduled = new AtomicBoolean();

  interface Attempt {
    /** Acts if the attempt is overdue. Returns true if it needs no further check. */
    boolean check();
  }

  /**
   * Creates a watch without attempts.
   *
   * @param afterInterval runs a task after the interval between two checks
   */
  AttemptWatch(Executor afterInterval) {
    this.afterInterval = afterInterval;
  }

  void add(Attempt attempt) {
    attempts.add(attempt);
    count.incrementAndGet();
    schedule();
  }

  private void schedule() {
    if (!isScheduled.get() && isScheduled.compareAndSet(false, true)) {
      afterInterval.execute(this::checkAll);
    }
  }

  private void checkAll() {
    // Check a bounded number, because other threads keep adding attempts.
    for (int left = count.getAndSet(0); left > 0; left--) {
      Attempt attempt = attempts.remove();
      if (!attempt.check()) {
        add(attempt);
      }
    }
    isScheduled.set(false);
    if (!attempts.isEmpty()) {
      schedule();
    }
  }
}
