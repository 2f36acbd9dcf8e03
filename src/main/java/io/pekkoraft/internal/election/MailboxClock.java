package io.pekkoraft.internal.election;

import java.time.Duration;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * A clock for deciding whether another peer or node is silent. The clock stops while the actor that
 * owns it is busy, paused or short of CPU time, because the messages of the others wait unread in
 * the actor's mailbox meanwhile.
 *
 * <p>The clock follows the monotonic clock, but stops when the actor's next timer is due. It
 * continues when the actor handles that timer's message.
 *
 * <p>Leases are measured in real time instead.
 */
public final class MailboxClock {
  private final LongSupplier nanoTime;
  private final long grace;
  private final LongConsumer whenLate;
  private long notCounted;
  private long due;
  private boolean isTimerSet;

  /**
   * @param nanoTime a monotonic clock, in nanoseconds
   * @param grace the usual delay of a timer on an idle machine, for which the clock does not stop
   */
  public MailboxClock(LongSupplier nanoTime, Duration grace) {
    this(nanoTime, grace, late -> {});
  }

  /**
   * @param whenLate receives the delay beyond {@code grace} of each late timer, in nanoseconds
   */
  public MailboxClock(LongSupplier nanoTime, Duration grace, LongConsumer whenLate) {
    this.whenLate = whenLate;
    this.nanoTime = nanoTime;
    this.grace = grace.toNanos();
  }

  /** The current time in nanoseconds. Only differences between two readings are meaningful. */
  public long now() {
    var now = nanoTime.getAsLong() - notCounted;
    return isTimerSet && now - due > 0 ? due : now;
  }

  /** Records that a timer was set to fire after {@code wait}. It replaces the previous timer. */
  public void expect(Duration wait) {
    timerFired();
    due = now() + wait.toNanos() + grace;
    isTimerSet = true;
  }

  /**
   * Records that the timer's message is being handled.
   *
   * @return the delay beyond {@code grace}; zero if the timer was on time
   */
  public Duration timerFired() {
    var late = isTimerSet ? nanoTime.getAsLong() - notCounted - due : 0;
    isTimerSet = false;
    if (late <= 0) {
      return Duration.ZERO;
    }
    notCounted += late;
    whenLate.accept(late);
    return Duration.ofNanos(late);
  }
}
