package io.pekkoraft.internal.transport;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Decides how long an event loop without work polls its connections before it sleeps. Waking a
 * sleeping thread can take as long as handling a message, especially on a virtual machine, and a
 * request wakes several threads in turn.
 *
 * <p>Polling uses processor time, so the loop has to earn it: work adds to a budget, and all
 * waiting subtracts from it. A loop therefore polls only while it works at least a third of the
 * time, and a lightly loaded loop never polls. Not thread-safe.
 */
final class BusyPolling {
  /** A nanosecond of work earns this many nanoseconds of waiting. */
  private static final int WAIT_PER_WORK = 2;

  /** The budget stays within plus or minus this value, so that only the recent past counts. */
  private static final long MAX_BUDGET_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final long maxPollNanos;
  private long budgetNanos = -MAX_BUDGET_NANOS;

  /**
   * @param maxPoll the longest time of polling before the loop sleeps; zero turns polling off
   */
  BusyPolling(Duration maxPoll) {
    this.maxPollNanos = maxPoll.toNanos();
  }

  /** Records that the loop has handled messages or tasks, or has synced the journal. */
  void worked(long nanos) {
    budgetNanos = Math.min(MAX_BUDGET_NANOS, budgetNanos + WAIT_PER_WORK * nanos);
  }

  /** Records that the loop has polled or slept. */
  void waited(long nanos) {
    budgetNanos = Math.max(-MAX_BUDGET_NANOS, budgetNanos - nanos);
  }

  /** How long the loop may poll now; 0 if it has to sleep at once. */
  long allowedNanos() {
    return Math.max(0, Math.min(budgetNanos, maxPollNanos));
  }
}
