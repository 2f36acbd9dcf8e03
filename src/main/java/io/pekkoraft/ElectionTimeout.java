package io.pekkoraft;

import io.pekkoraft.internal.util.SettingsReader;
import java.time.Duration;
import java.util.random.RandomGenerator;

/**
 * The range of the election timeout. Each election timeout is drawn at random from this range, so
 * that peers rarely become candidates at the same time (§5.2).
 *
 * @param min the shortest timeout, inclusive
 * @param max the longest timeout, exclusive
 * @param maxExtensionFactor the maximum factor by which {@code min} and {@code max} are extended
 *     when a busy machine delays messages or timers; 1 turns the extension off
 */
public record ElectionTimeout(Duration min, Duration max, int maxExtensionFactor) {
  /** A timeout that is not extended on a busy machine. */
  public ElectionTimeout(Duration min, Duration max) {
    this(min, max, 1);
  }

  public ElectionTimeout {
    if (maxExtensionFactor < 1) {
      throw new IllegalArgumentException(
          "pekko-raft.election-timeout.max-extension-factor = "
              + maxExtensionFactor
              + ": it must be at least 1.");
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
   * The additional time that a peer waits before it becomes a candidate, if {@code rank} voters
   * have a higher priority (see {@link LeaderPriorities}). The delay is at most {@code max}, so
   * that a group soon has a leader when its preferred peers are down.
   */
  public Duration priorityDelay(int rank) {
    if (rank == 0) {
      return Duration.ZERO;
    }
    var wait = max.minus(min).multipliedBy(rank);
    return wait.compareTo(max) < 0 ? wait : max;
  }

  /**
   * How long a peer waits before it becomes a candidate, after it was told that its group has no
   * leader. The wait gives a leader that is still running time to send a message, and gives the
   * peers ahead of this one time to win an election.
   *
   * @param place the number of peers that become candidates before this one
   * @param adapted the timeout in use, which may be extended on a busy machine
   */
  public Duration staggeredDelay(int place, ElectionTimeout adapted, RandomGenerator random) {
    var step = min.dividedBy(4);
    return step.multipliedBy(2)
        .plus(adapted.min.dividedBy(4).multipliedBy(place))
        .plusNanos(random.nextLong(step.toNanos() / 2 + 1));
  }

  /**
   * The timeout to use after another peer was silent for {@code silence} although it was running.
   * {@code min} is extended to twice the silence, but at most by the factor {@code
   * maxExtensionFactor}.
   */
  public ElectionTimeout extendedFor(Duration silence) {
    var needed = needed(silence);
    if (needed.compareTo(min) <= 0) {
      return this; // The usual case. It must be fast: it runs for each message from the leader.
    }
    var longest = min.multipliedBy(maxExtensionFactor);
    return atLeast(needed.compareTo(longest) < 0 ? needed : longest);
  }

  /** Whether {@code maxExtensionFactor} allows a timeout of twice {@code silence}. */
  public boolean canExtendFor(Duration silence) {
    return needed(silence).compareTo(min.multipliedBy(maxExtensionFactor)) <= 0;
  }

  /**
   * The {@code min} that is needed to tolerate {@code silence} from a running peer: twice the
   * silence.
   */
  private static Duration needed(Duration silence) {
    return silence.plus(silence);
  }

  /**
   * Extends {@code min} and {@code max} by the same factor, so that {@code min} is at least {@code
   * least}.
   */
  public ElectionTimeout atLeast(Duration least) {
    if (least.compareTo(min) <= 0) {
      return this;
    }
    var factor = (double) least.toNanos() / min.toNanos();
    return new ElectionTimeout(
        least, Duration.ofNanos((long) Math.ceil(max.toNanos() * factor)), maxExtensionFactor);
  }

  /** A random timeout between {@code min} and {@code max}. */
  public Duration draw(RandomGenerator random) {
    return Duration.ofNanos(random.nextLong(min.toNanos(), max.toNanos()));
  }
}
