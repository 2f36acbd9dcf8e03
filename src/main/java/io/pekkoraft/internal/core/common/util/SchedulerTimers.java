package io.pekkoraft.internal.core.common.util;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.typed.Scheduler;
import scala.concurrent.ExecutionContext;

/**
 * Starts timers outside of actors, and tolerates a scheduler that has stopped. Network threads and
 * callbacks can outlive the scheduler of a terminating actor system. The scheduler then throws an
 * exception for each new timer, which would be logged as an error.
 */
public final class SchedulerTimers {
  private SchedulerTimers() {}

  /**
   * Runs a task once after a delay. If the scheduler has stopped, the task does not run, and the
   * returned timer is already cancelled.
   */
  public static Cancellable once(
      Scheduler scheduler, Duration delay, Runnable task, ExecutionContext executor) {
    try {
      return scheduler.scheduleOnce(roundedUp(delay), task, executor);
    } catch (IllegalStateException e) {
      return Cancellable.alreadyCancelled();
    }
  }

  /**
   * Returns {@code remaining}, or one nanosecond if it is zero or negative. Use this method for the
   * delay of a timer whose deadline may already have passed.
   *
   * <p>A delay of zero disturbs tests that use Pekko's {@code ManualTime}. That scheduler then
   * immediately runs all due timers on the caller's thread, and sets its clock to the due time of
   * each. If the test is advancing the clock at that moment, the clock can end up short of the time
   * that the test asked for.
   */
  public static Duration atLeastANanosecond(Duration remaining) {
    return remaining.isNegative() || remaining.isZero() ? Duration.ofNanos(1) : remaining;
  }

  /**
   * Rounds a delay up to whole milliseconds, because Pekko's {@code ManualTime} would round it
   * down. A task that reschedules itself for the remainder of its wait would then run forever
   * without any time passing.
   */
  private static Duration roundedUp(Duration delay) {
    return delay.plusNanos(999_999).truncatedTo(ChronoUnit.MILLIS);
  }
}
