package io.pekkoraft.internal.core.common.settings;

import io.pekkoraft.internal.core.common.util.SettingsReader;
import java.time.Duration;
import java.util.random.RandomGenerator;

/**
 * The range of the election timeout. Each election timeout is drawn at random from this range, so
 * that peers rarely become candidates at the same time (§5.2).
 *
 * @param min the shortest timeout, inclusive; positive
 * @param max the longest timeout, exclusive; greater than {@code min}
 * @param maxExtensionFactor the maximum factor by which {@code min} and {@code max} are extended
 *     when a busy machine delays messages or timers; at least 1. The value 1 turns the extension
 *     off
 */
public record ElectionTimeout(Duration min, Duration max, int maxExtensionFactor) {
  /** Creates an election timeout that is not extended on a busy machine. */
  public ElectionTimeout(Duration min, Duration max) {
    this(min, max, 1);
  }

  public ElectionTimeout {
    if (maxExtensionFactor < 1) {
      throw new IllegalArgumentException(
          "maxExtensionFactor = " + maxExtensionFactor + ": it must be at least 1.");
    }
    if (min.isNegative() || min.isZero() || min.compareTo(max) >= 0) {
      throw new IllegalArgumentException(
          "pekko-raft.election-timeout: min must be positive and less than max, but min = "
              + SettingsReader.text(min)
              + " and max = "
              + SettingsReader.text(max)
              + ".");
    }
  }

  /**
   * Returns the additional time that a peer waits before it becomes a candidate, if {@code rank}
   * voters have a higher priority than the peer (see {@link LeaderPriorities}). The delay is {@code
   * rank} times the difference between {@code max} and {@code min}, so that the random timeouts of
   * different ranks do not overlap. However, the delay is capped at {@code max}, so that a group
   * soon has a leader when its preferred peers are down.
   */
  public Duration priorityDelay(int rank) {
    if (rank == 0) {
      return Duration.ZERO;
    }
    var wait = max.minus(min).multipliedBy(rank);
    return wait.compareTo(max) < 0 ? wait : max;
  }

  /**
   * Returns how long a peer waits before it becomes a candidate, when it assumes that its group has
   * no leader, because the group is new or the leader's process has stopped. The peers wait for
   * different times, so that an earlier candidate can win the election before the next one starts.
   * The result does not include the {@link #priorityDelay}.
   *
   * <p>The delay is {@code initialWait}, plus a quarter of {@code current.min} for each earlier
   * candidate, plus a random time of up to an eighth of {@code this.min}. The random time is
   * shorter than the interval between two candidates, so it normally does not change their order.
   *
   * @param initialWait the time for which even the first candidate waits
   * @param place the number of peers that become candidates before this peer
   * @param current the election timeout in use, which is this timeout after any extension, such as
   *     on a busy machine
   */
  public Duration staggeredDelay(
      Duration initialWait, int place, ElectionTimeout current, RandomGenerator random) {
    return initialWait
        .plus(current.min.dividedBy(4).multipliedBy(place))
        .plusNanos(random.nextLong(min.toNanos() / 8 + 1));
  }

  /**
   * Returns the election timeout to use after a running peer has sent no message for the duration
   * {@code silence}. If {@code min} is less than twice {@code silence}, it is extended to that
   * value, but at most by the factor {@code maxExtensionFactor}. {@code max} is extended in the
   * same proportion.
   */
  public ElectionTimeout extendedFor(Duration silence) {
    var required = requiredMin(silence);
    if (required.compareTo(min) <= 0) {
      return this; // Fast path: this method runs for each message from the leader.
    }
    var longest = longestMin();
    return atLeast(required.compareTo(longest) < 0 ? required : longest);
  }

  /**
   * Returns true if {@code maxExtensionFactor} allows {@code min} to be extended to twice {@code
   * silence}.
   */
  public boolean canExtendFor(Duration silence) {
    return requiredMin(silence).compareTo(longestMin()) <= 0;
  }

  /**
   * Returns {@code min} multiplied by {@code maxExtensionFactor}. This method avoids {@link
   * Duration#multipliedBy}, which computes with {@code BigDecimal}.
   */
  private Duration longestMin() {
    return Duration.ofSeconds(
        min.getSeconds() * maxExtensionFactor, (long) min.getNano() * maxExtensionFactor);
  }

  /**
   * Returns the value of {@code min} that is needed to tolerate a running peer that sends no
   * message for the duration {@code silence}. The result is twice that duration, which leaves a
   * margin for a longer silence.
   */
  private static Duration requiredMin(Duration silence) {
    return silence.plus(silence);
  }

  /**
   * Returns an election timeout whose {@code min} is at least {@code lowerBound}. If necessary,
   * {@code min} and {@code max} are extended by the same factor.
   */
  public ElectionTimeout atLeast(Duration lowerBound) {
    if (lowerBound.compareTo(min) <= 0) {
      return this;
    }
    var factor = (double) lowerBound.toNanos() / min.toNanos();
    return new ElectionTimeout(
        lowerBound, Duration.ofNanos((long) Math.ceil(max.toNanos() * factor)), maxExtensionFactor);
  }

  /** Returns a random timeout between {@code min} (inclusive) and {@code max} (exclusive). */
  public Duration draw(RandomGenerator random) {
    return Duration.ofNanos(random.nextLong(min.toNanos(), max.toNanos()));
  }
}
