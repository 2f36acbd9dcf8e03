package io.pekkoraft.lock;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.Locale;

/**
 * The time to live of a lock, and two values that are derived from it: how often a client renews
 * the lock, and how long it may rely on the lock. The time to live is how long the Raft group keeps
 * a <em>claim</em> (a holder's or a waiter's request for the lock) that is not renewed.
 *
 * <p>A holder must stop relying on its lock before the group grants it to another caller. The group
 * starts to count the time to live after the client has sent its request. A client that starts to
 * count just before it sends the request therefore gives up first, provided that it allows for its
 * own clock being slow and the group's clock being fast (Gray and Cheriton, "Leases", 1989).
 *
 * <p>For example, with a time to live of 15 s and a drift of 5%, a holder renews every 3 s, and
 * gives up 12.2 s after it sent its last confirmed renewal. It then has about 1.4 s or more to stop
 * its work.
 *
 * @param maxClockDrift the fraction by which a monotonic clock may be too fast or too slow
 */
record TimeToLive(Duration duration, double maxClockDrift) {
  static final Duration DEFAULT = Duration.ofSeconds(15);

  /**
   * The minimum time to live. With this value and a clock drift of 5%, a holder may rely on its
   * lock for 2.4 s after it sent a confirmed request, and sends the next renewal after 0.6 s. That
   * leaves 1.8 s for the renewal to be confirmed. If the group's leader fails, that time must cover
   * both an election and the one second for which a client waits for a reply before it sends the
   * renewal to another peer.
   */
  static final Duration MIN = Duration.ofSeconds(3);

  /**
   * The maximum time to live. It is also the period after a restore from a backup in which normally
   * no lock is granted, because the restored group does not know the locks that were granted after
   * the backup, and must wait for them to expire. A future version that lowers the maximum must not
   * shorten that period, because locks granted by an older version may last this long.
   */
  static final Duration MAX = Duration.ofMinutes(2);

  private static final double SHARE_FOR_STOPPING = 0.1;

  TimeToLive {
    requireValid(duration);
  }

  static void requireValid(Duration duration) {
    requireNonNull(duration, "timeToLive must not be null");
    if (duration.compareTo(MIN) < 0 || duration.compareTo(MAX) > 0) {
      throw new IllegalArgumentException(
          String.format(
              Locale.ROOT,
              "The time to live of a lock must be from %d s to %d s, but was %s. With a shorter"
                  + " time, the lock could expire during an election. A longer time is not needed,"
                  + " because a lock is renewed for as long as it is held.",
              MIN.toSeconds(),
              MAX.toSeconds(),
              duration));
    }
  }

  /**
   * Returns how long a client may rely on its claim, in nanoseconds from the time at which it sent
   * a request that the group has confirmed. The result is the time to live, reduced by the worst
   * clock drift, and then by a tenth in which the holder can stop its work.
   */
  long validNanos() {
    var certain = duration.toNanos() * (1 - maxClockDrift) / (1 + maxClockDrift);
    return (long) (certain * (1 - SHARE_FOR_STOPPING));
  }

  /**
   * Returns when a client sends the next renewal, in nanoseconds from the time at which it sent a
   * request that the group has confirmed.
   */
  long renewAfterNanos() {
    return validNanos() / 4;
  }
}
