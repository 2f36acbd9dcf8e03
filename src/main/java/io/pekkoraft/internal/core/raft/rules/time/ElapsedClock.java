package io.pekkoraft.internal.core.raft.rules.time;

import java.util.function.LongSupplier;

/**
 * A peer's lower bound of its group's elapsed time. As the leader, the peer stamps entries with it.
 *
 * <p>A wall clock can't measure a delay, because it jumps, and the monotonic clocks of two peers
 * can't be compared. But a peer receives an entry after its leader has stamped it. So this clock
 * shows the last stamp of the log, plus the monotonic time since the peer has received that stamp
 * or has read it from its disk. If a follower received the stamp 5000 ms and is elected 700 ms
 * later, it stamps its first entry with 5700 ms. An election thus loses only the delay of one
 * message, and the difference of two stamps never exceeds the time that has really passed.
 */
public final class ElapsedClock {
  private static final long NANOS_PER_MILLI = 1_000_000;

  private final LongSupplier nanoTime;
  private long stampMillis;
  private long receivedAtNanos;

  /**
   * @param nanoTime the peer's monotonic clock
   */
  public ElapsedClock(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.receivedAtNanos = nanoTime.getAsLong();
  }

  /**
   * Continues from the last stamp of the log, even if that sets this clock back. The leader of that
   * stamp may have lost time, and the timers that it has started count by its clock.
   */
  public void continueFrom(long elapsedMillis) {
    stampMillis = elapsedMillis;
    receivedAtNanos = nanoTime.getAsLong();
  }

  /** The elapsed time, rounded down to milliseconds. */
  public long nowMillis() {
    return stampMillis + (nanoTime.getAsLong() - receivedAtNanos) / NANOS_PER_MILLI;
  }
}
