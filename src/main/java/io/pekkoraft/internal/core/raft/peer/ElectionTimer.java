package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.internal.core.common.settings.ElectionTimeout;
import io.pekkoraft.internal.core.raft.protocol.PeerDetails.Countdown;
import java.time.Duration;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * The election timer of a peer. It expires when the peer has neither heard from a leader nor
 * granted a vote for an election timeout (§5.2). The timeout is normally chosen at random, so that
 * usually one peer starts an election before the others do, and split votes are rare.
 *
 * <p>A timeout is drawn uniformly from the range in the setting {@code election-timeout}, by
 * default 150 to 300 ms. On a busy machine, the peer extends that range to cover the delays that it
 * has observed (see {@link LeaderContact}).
 *
 * <p>The peer receives the message {@code CheckElectionTimer} when the timer may have expired, and
 * then calls {@link #hasExpired}.
 */
public final class ElectionTimer {
  private final ElectionAlarm alarm;
  private final RandomGenerator random;
  private final Supplier<ElectionTimeout> range;
  private final IntSupplier rank;

  /**
   * Creates a timer that is not running yet.
   *
   * @param range supplies the range from which {@link #restart()} draws a timeout
   * @param rank supplies the number of voters with a higher leader priority than this peer. The
   *     priorities (the setting {@code leadership.priorities}) state which peers are preferred as
   *     leaders
   */
  ElectionTimer(
      ElectionAlarm alarm,
      RandomGenerator random,
      Supplier<ElectionTimeout> range,
      IntSupplier rank) {
    this.alarm = alarm;
    this.random = random;
    this.range = range;
    this.rank = rank;
  }

  /**
   * Restarts the timer with a new random timeout. The timeout is longer if other voters have a
   * higher leader priority, so that those voters tend to start an election first.
   */
  public void restart() {
    var timeout = range.get();
    restart(timeout.draw(random).plus(timeout.priorityDelay(rank.getAsInt())));
  }

  /** Restarts the timer with the given timeout instead of a random one. */
  public void restart(Duration timeout) {
    alarm.set(timeout);
  }

  /** Stops the timer, for example because the peer has become the leader. */
  public void cancel() {
    alarm.cancel();
  }

  public boolean isRunning() {
    return alarm.isSet();
  }

  /**
   * Handles the message {@code CheckElectionTimer}, and returns whether the timer has expired.
   *
   * @return false if the timer is not running, or if a restart has moved its deadline into the
   *     future. Also false for the first message after the deadline, because a message from the
   *     leader may be waiting behind it in the mailbox. {@code CheckElectionTimer} is then sent
   *     again
   */
  public boolean hasExpired() {
    return alarm.onTimerMessage();
  }

  /** The remaining time of the current timeout; empty if the timer is not running. */
  public Optional<Countdown> countdown() {
    return alarm.countdown();
  }
}
