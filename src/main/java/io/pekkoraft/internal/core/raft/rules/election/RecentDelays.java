package io.pekkoraft.internal.core.raft.rules.election;

import java.time.Duration;

/**
 * Tracks the longest delay that was observed recently, so that a timeout can be adapted to it.
 * Examples of such delays are late timers and network round-trip times. The maximum is used because
 * a mean would hide rare stalls among thousands of short delays.
 *
 * <p>Time is divided into windows of 10 seconds, and a delay counts as recent if it ended in the
 * current or the previous window.
 */
public final class RecentDelays {
  private static final long WINDOW_NANOS = Duration.ofSeconds(10).toNanos();

  /** The number of the 10-second window in which the most recently recorded delay ended. */
  private long window;

  private long longestInWindow;
  private long longestInPreviousWindow;

  /** Records a delay that ended at {@code now}, a reading of a monotonic clock in nanoseconds. */
  public void add(Duration delay, long now) {
    var current = Math.floorDiv(now, WINDOW_NANOS);
    if (current != window) {
      longestInPreviousWindow = current == window + 1 ? longestInWindow : 0;
      longestInWindow = 0;
      window = current;
    }
    longestInWindow = Math.max(longestInWindow, delay.toNanos());
  }

  /**
   * Returns the longest delay that ended in the current or the previous window, or zero if no delay
   * was recorded in these windows.
   *
   * @param now the current time of a monotonic clock, in nanoseconds
   */
  public Duration longest(long now) {
    var current = Math.floorDiv(now, WINDOW_NANOS);
    if (current > window + 1) {
      return Duration.ZERO;
    }
    return Duration.ofNanos(
        current > window ? longestInWindow : Math.max(longestInWindow, longestInPreviousWindow));
  }
}
