package io.pekkoraft.internal.transport;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Decides how long an event loop without work polls its connections before it sleeps. Waking a
 * sleeping thread can take as long as handling a message, especially on a virtual machine, and a
 * request wakes several threads in turn.
 *
 * <p>Polling uses processor time, so it has a budget: work adds to the budget, and all waiting
 * subtracts from it. A loop therefore polls only if it has worked at least a third of the last few
 * milliseconds. Not thread-safe.
 */
final class BusyPolling {
  /** Each nanosecond of work adds this many nanoseconds to the budget. */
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

  /** Records the time between two waits, in which the loop has run actors or synced the journal. */
  void worked(long nanos) {
    budgetNanos = Math.min(MAX_BUDGET_NANOS, budgetNanos + WAIT_PER_WORK * nanos);
  }

  /** Records a wait: polling, sleeping, and reading the connections that have ended the wait. */
  void waited(long nanos) {
    budgetNanos = Math.max(-MAX_BUDGET_NANOS, budgetNanos - nanos);
  }

  /** How long the loop may poll now; 0 if it has to sleep at once. */
  long allowedNanos() {
    return Math.max(0, Math.min(budgetNanos, maxPollNanos));
  }
}
