package io.pekkoraft.internal.core.raft.rules.election;

import java.time.Duration;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * A clock for timeouts that decide whether a peer, a node or a disk has stopped responding. The
 * clock stops while the actor that owns it is busy, paused or short of CPU time, because messages
 * from the other side may be waiting unread in the actor's mailbox during that time. With an
 * ordinary clock, for example, a follower could conclude after a long garbage collection pause that
 * its healthy leader has failed.
 *
 * <p>The clock detects such a stall from the lateness of a timer, which the actor reports through
 * {@link #timerSet} and {@link #timerFired}. The clock follows the monotonic clock until the timer
 * is overdue by a grace period. The clock then stops, and resumes when the actor handles the
 * timer's message or sets a new timer.
 *
 * <p>A lease, such as the period in which a leader answers reads without contacting its followers,
 * must not be measured with this clock, because a lease also expires while the actor is stalled.
 */
public final class MailboxClock {
  private final LongSupplier nanoTime;
  private final long graceNanos;
  private final LongConsumer onLateTimer;
  private long stoppedNanos;
  private long stopsAt;
  private boolean isTimerSet;

  /**
   * Creates a clock without a callback for late timers.
   *
   * @param nanoTime a monotonic clock, in nanoseconds
   * @param grace how late a timer may be before the clock stops. This should be the usual lateness
   *     of a timer on an idle machine
   */
  public MailboxClock(LongSupplier nanoTime, Duration grace) {
    this(nanoTime, grace, delayNanos -> {});
  }

  /**
   * Creates a clock that reports to a callback each timer that is late by more than {@code grace}.
   *
   * @param onLateTimer receives the amount by which a timer's lateness exceeded {@code grace}, in
   *     nanoseconds
   */
  public MailboxClock(LongSupplier nanoTime, Duration grace, LongConsumer onLateTimer) {
    this.onLateTimer = onLateTimer;
    this.nanoTime = nanoTime;
    this.graceNanos = grace.toNanos();
  }

  /**
   * Returns a clock that never stops, for tests that advance the time manually. In such a test, a
   * late timer means that the time has jumped, and not that the actor was busy.
   */
  public static MailboxClock neverStopping(LongSupplier nanoTime) {
    return new MailboxClock(nanoTime, Duration.ofNanos(Long.MAX_VALUE / 2));
  }

  /** The current time in nanoseconds. Only differences between two readings are meaningful. */
  public long now() {
    var now = nanoTime.getAsLong() - stoppedNanos;
    return isTimerSet && now - stopsAt > 0 ? stopsAt : now;
  }

  /**
   * Records that the actor has scheduled a timer to fire after {@code wait}. The new timer replaces
   * the previous timer.
   */
  public void timerSet(Duration wait) {
    timerFired();
    stopsAt = now() + wait.toNanos() + graceNanos;
    isTimerSet = true;
  }

  /**
   * Records that the actor is handling the timer's message. If the clock had stopped, it resumes.
   *
   * @return the amount by which the timer's lateness exceeded the grace period, or zero if it did
   *     not exceed the grace period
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
