package io.pekkoraft.internal.transport.tcp;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Decides how long an event loop without work polls its connections before it sleeps. Waking a
 * sleeping thread can take as long as handling a message, especially on a virtual machine, and a
 * request wakes several threads in turn.
 *
 * <p>Polling uses processor time, so it has a budget: work adds to the budget, and all waiting
 * subtracts from it. A loop therefore polls only if it has worked at least a third of the last few
 * milliseconds.
 *
 * <p>Polling pauses when other threads need the core. A message wakes a sleeping loop at once, but
 * a polling loop that has yielded its core waits until the other thread's time slice ends. Not
 * thread-safe.
 */
final class BusyPolling {
  /** Each nanosecond of work adds this many nanoseconds to the budget. */
  private static final int WAIT_PER_WORK = 2;

  /** The budget stays within plus or minus this value, so that only the recent past counts. */
  private static final long MAX_BUDGET_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** A longer yield shows that another thread has used the core for a whole time slice. */
  private static final long LONG_YIELD_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /** How long polling pauses after a long yield. */
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final long maxPollNanos;
  private long remainingPauseNanos;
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
    remainingPauseNanos -= nanos;
  }

  /** Records a wait: polling, sleeping, and reading the connections that have ended the wait. */
  void waited(long nanos) {
    budgetNanos = Math.max(-MAX_BUDGET_NANOS, budgetNanos - nanos);
    remainingPauseNanos -= nanos;
  }

  /** Records for how long the loop has yielded its core between two polls. */
  void yielded(long nanos) {
    if (nanos > LONG_YIELD_NANOS) {
      remainingPauseNanos = PAUSE_NANOS;
    }
  }

  /** How long the loop may poll now; 0 if it has to sleep at once. */
  long allowedNanos() {
    return remainingPauseNanos > 0 ? 0 : Math.max(0, Math.min(budgetNanos, maxPollNanos));
  }
}
