package io.pekkoraft.internal.core.common.util;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.typed.Scheduler;
import scala.concurrent.ExecutionContext;

/**
 * Starts timers outside of actors. Network threads and callbacks outlive the scheduler of a
 * terminating actor system, which then throws an exception that would be logged as a fault.
 */
public final class SchedulerTimers {
  private SchedulerTimers() {}

  /** Runs a task after a delay. If the scheduler has stopped, the timer is already cancelled. */
  public static Cancellable once(
      Scheduler scheduler, Duration delay, Runnable task, ExecutionContext executor) {
    try {
      return scheduler.scheduleOnce(roundedUp(delay), task, executor);
    } catch (IllegalStateException e) {
      return Cancellable.alreadyCancelled();
    }
  }

  /**
   * The delay of a timer for a deadline that may have passed. For a timer without a delay, Pekko's
   * {@code ManualTime} runs all due timers on the caller's thread, and sets its clock to theirs. If
   * the test moves the time meanwhile, the rest of that jump is lost.
   */
  public static Duration atLeastANanosecond(Duration remaining) {
    return remaining.isNegative() || remaining.isZero() ? Duration.ofNanos(1) : remaining;
  }

  /**
   * Pekko's {@code ManualTime} rounds down to milliseconds. A task that schedules itself for the
   * rest of its wait would then run for ever, without time passing.
   */
  private static Duration roundedUp(Duration delay) {
    return delay.plusNanos(999_999).truncatedTo(ChronoUnit.MILLIS);
  }
}
