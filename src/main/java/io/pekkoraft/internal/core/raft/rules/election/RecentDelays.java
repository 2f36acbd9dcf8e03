package io.pekkoraft.internal.core.raft.rules.election;

import java.time.Duration;

/**
 * Tracks the longest delay in the current and the previous window of 10 seconds, so that timeouts
 * can be adapted to that delay. A mean would hide rare stalls among thousands of short delays.
 */
public final class RecentDelays {
  private static final long WINDOW_NANOS = Duration.ofSeconds(10).toNanos();

  /** The number of the window in which the latest delay ended. */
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

  /** The longest recent delay at {@code now}, a reading of a monotonic clock in nanoseconds. */
  public Duration longest(long now) {
    var current = Math.floorDiv(now, WINDOW_NANOS);
    if (current > window + 1) {
      return Duration.ZERO;
    }
    return Duration.ofNanos(
        current > window ? longestInWindow : Math.max(longestInWindow, longestInPreviousWindow));
  }
}
