package io.pekkoraft.internal.core.raft.rules.time;

import java.util.function.LongSupplier;

/**
 * A peer's estimate of its group's <em>elapsed time</em>, the monotonic time in which the delay of
 * a state machine's {@link Timer} is measured. The estimate is a lower bound. While the peer is the
 * leader, it writes the value of this clock into log entries as part of their entry timestamp.
 *
 * <p>A wall clock cannot measure a delay, because it can jump, and the monotonic clocks of two
 * peers cannot be compared. However, a peer always receives an entry after the leader has assigned
 * the entry's timestamp. This clock therefore shows the last entry timestamp that the peer received
 * or read from disk, plus the monotonic time that has passed since then.
 *
 * <p>For example, if a follower receives the timestamp 5000 ms and is elected 700 ms later, its
 * first entry has the timestamp 5700 ms. Such a change of leader thus loses only the transmission
 * delay of one message. Apart from rounding and clock drift, the difference between two timestamps
 * in the same log never exceeds the time that has actually passed.
 */
public final class ElapsedClock {
  private static final long NANOS_PER_MILLI = 1_000_000;

  private final LongSupplier nanoTime;
  private long stampMillis;
  private long receivedAtNanos;

  /**
   * Creates a clock that starts at 0.
   *
   * @param nanoTime the peer's monotonic clock, in nanoseconds
   */
  public ElapsedClock(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.receivedAtNanos = nanoTime.getAsLong();
  }

  /**
   * Sets this clock to {@code elapsedMillis}, the last entry timestamp in the log or in a snapshot,
   * even if that moves the clock backward. The deadlines of timers with a delay are computed from
   * the timestamps in the log, so a clock that stayed ahead of these timestamps could fire the
   * timers too early.
   */
  public void continueFrom(long elapsedMillis) {
    stampMillis = elapsedMillis;
    receivedAtNanos = nanoTime.getAsLong();
  }

  /**
   * Returns the group's elapsed time as this peer estimates it, rounded down to whole milliseconds.
   */
  public long nowMillis() {
    return stampMillis + (nanoTime.getAsLong() - receivedAtNanos) / NANOS_PER_MILLI;
  }
}
