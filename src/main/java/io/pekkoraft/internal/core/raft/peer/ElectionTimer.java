package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.internal.core.common.settings.ElectionTimeout;
import io.pekkoraft.internal.core.raft.protocol.PeerDetails.Countdown;
import java.time.Duration;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Expires when a peer has neither heard from a leader nor granted a vote for an election timeout
 * (§5.2). Each timeout is drawn at random, so that usually one peer starts an election before the
 * others do, and split votes are rare.
 *
 * <p>A timeout is drawn uniformly from the setting {@code election-timeout}, by default 150 to 300
 * ms. On a busy machine, the peer stretches that range to cover the delays that it has seen.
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
   * @param range supplies the range from which each timeout is drawn
   * @param rank supplies the number of voters with a higher leader priority than this peer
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

  /** Starts a new random timeout, which is longer if other voters have a higher priority. */
  public void restart() {
    var timeout = range.get();
    restart(timeout.draw(random).plus(timeout.priorityDelay(rank.getAsInt())));
  }

  /** Starts a new timeout of the given length. */
  public void restart(Duration timeout) {
    alarm.set(timeout);
  }

  /** Stops the timer. A leader needs none. */
  public void cancel() {
    alarm.cancel();
  }

  public boolean isRunning() {
    return alarm.isSet();
  }

  /**
   * Handles the message {@code CheckElectionTimer}.
   *
   * @return false if the timer was restarted or cancelled after the message had been sent
   */
  public boolean hasExpired() {
    return alarm.onTimerMessage();
  }

  /** The remaining time of the current timeout; empty if the timer is not running. */
  public Optional<Countdown> countdown() {
    return alarm.countdown();
  }
}
