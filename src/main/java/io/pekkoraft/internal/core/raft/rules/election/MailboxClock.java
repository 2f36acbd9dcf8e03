package io.pekkoraft.internal.core.raft.rules.election;

import java.time.Duration;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * A clock for deciding whether another peer or node is silent. The clock stops while the actor that
 * owns it is busy, paused or short of CPU time, because messages from other peers or nodes may be
 * waiting unread in the actor's mailbox during that time.
 *
 * <p>The clock follows the monotonic clock, but stops when the actor's next timer is overdue by a
 * grace period. It continues when the actor handles that timer's message.
 *
 * <p>Leases must not use this clock, because they expire in real time.
 */
public final class MailboxClock {
  private final LongSupplier nanoTime;
  private final long graceNanos;
  private final LongConsumer onLateTimer;
  private long stoppedNanos;
  private long stopsAt;
  private boolean isTimerSet;

  /**
   * @param nanoTime a monotonic clock, in nanoseconds
   * @param grace how late a timer may be before the clock stops: the usual delay of a timer on an
   *     idle machine
   */
  public MailboxClock(LongSupplier nanoTime, Duration grace) {
    this(nanoTime, grace, delayNanos -> {});
  }

  /**
   * @param onLateTimer receives the delay beyond {@code grace} of each late timer, in nanoseconds
   */
  public MailboxClock(LongSupplier nanoTime, Duration grace, LongConsumer onLateTimer) {
    this.onLateTimer = onLateTimer;
    this.nanoTime = nanoTime;
    this.graceNanos = grace.toNanos();
  }

  /** A clock for manual time, where a late timer shows a jump of the time, and no busy actor. */
  public static MailboxClock neverStopping(LongSupplier nanoTime) {
    return new MailboxClock(nanoTime, Duration.ofNanos(Long.MAX_VALUE / 2));
  }

  /** The current time in nanoseconds. Only differences between two readings are meaningful. */
  public long now() {
    var now = nanoTime.getAsLong() - stoppedNanos;
    return isTimerSet && now - stopsAt > 0 ? stopsAt : now;
  }

  /**
   * Records that a timer was set to fire after {@code wait}. The new timer replaces the previous
   * one.
   */
  public void timerSet(Duration wait) {
    timerFired();
    stopsAt = now() + wait.toNanos() + graceNanos;
    isTimerSet = true;
  }

  /**
   * Records that the timer's message is being handled.
   *
   * @return the delay beyond {@code grace}; zero if the timer was on time
   */
  public Duration timerFired() {
    var delayNanos = isTimerSet ? nanoTime.getAsLong() - stoppedNanos - stopsAt : 0;
    isTimerSet = false;
    if (delayNanos <= 0) {
      return Duration.ZERO;
    }
    stoppedNanos += delayNanos;
    onLateTimer.accept(delayNanos);
    return Duration.ofNanos(delayNanos);
  }
}
