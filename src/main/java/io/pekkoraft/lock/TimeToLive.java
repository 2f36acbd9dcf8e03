package io.pekkoraft.lock;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.Locale;

/**
 * How long the group keeps a claim without a renewal, and the times that follow for its client.
 *
 * <p>The group's timer starts after the client has sent its request. So a client that counts from
 * before the request gives up first, if it allows for a slow clock of its own and a fast one of the
 * group (Gray and Cheriton, "Leases", 1989). With 15 s and a drift of 5 %, a holder renews every 3
 * s and gives up after 12.2 s. It then has at least 1.4 s to stop its work.
 *
 * @param maxClockDrift the fraction by which a monotonic clock may be too fast or too slow
 */
record TimeToLive(Duration duration, double maxClockDrift) {
  static final Duration DEFAULT = Duration.ofSeconds(15);

  /** Leaves 1.8 s for an election, and for the second after which a client asks another peer. */
  static final Duration MIN = Duration.ofSeconds(3);

  /** Also the wait after a restore. A release that lowers it must keep that wait. */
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
              "The time to live of a lock must be from %d s to %d s, but was %s. With less, an"
                  + " election could end the lock. More is not needed, because a lock is renewed"
                  + " for as long as it is held.",
              MIN.toSeconds(),
              MAX.toSeconds(),
              duration));
    }
  }

  /** How long after it has sent a confirmed request a client may rely on its claim. */
  long validNanos() {
    var certain = duration.toNanos() * (1 - maxClockDrift) / (1 + maxClockDrift);
    return (long) (certain * (1 - SHARE_FOR_STOPPING));
  }

  /** How long after it has sent a confirmed request a client sends the next one. */
  long renewAfterNanos() {
    return validNanos() / 4;
  }
}
