package io.pekkoraft.internal.ops.erasure;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;

/**
 * Divides the time between a deletion and the deadline of its erasure. With the default of 7 days:
 *
 * <pre>
 * day 0      the oldest deletion; later ones gather, so that they share a pass
 * day 3.5    events no longer wait for projections; the pass begins, but waits for followers that still need the Raft log
 * day 5.25   it no longer waits for followers, and ends the copies and backups that hold it up
 * day 7      the erasure is overdue, which raises an alert
 * </pre>
 *
 * <p>All instants are of the monotonic clock: see {@link DeletionAge}.
 */
record ErasureSchedule(Duration eraseWithin) {
  private static final String KEY = "pekko-raft.event-store.erase-within";

  /** Even an urgent erasure waits this long, so that nodes that start together can catch up. */
  private static final Duration GRACE = Duration.ofMinutes(5);

  /**
   * The lagging followers for which a pass waits before it discards a log. Any other one then needs
   * a copy of its whole replica.
   */
  enum Patience {
    ALL_FOLLOWERS,
    RUNNING_FOLLOWERS,

    /** The deadline is near, so the pass also ends the copies and backups that hold it up. */
    NONE;

    /** Whether the pass ends a copy that has stalled, instead of waiting for it to resume. */
    boolean endsStalledCopies() {
      return this != ALL_FOLLOWERS;
    }
  }

  ErasureSchedule {
    if (eraseWithin.toSeconds() < 1) {
      throw new IllegalArgumentException(
          KEY + " = " + SettingsReader.text(eraseWithin) + ": it must be at least 1s.");
    }
  }

  static ErasureSchedule of(Config config) {
    return new ErasureSchedule(config.getDuration(KEY));
  }

  Duration checkInterval() {
    return grace().dividedBy(10);
  }

  private Duration grace() {
    return Collections.min(List.of(GRACE, eraseWithin.dividedBy(4)));
  }

  /**
   * Whether a pass should begin.
   *
   * @param isFirstPass whether the node has had no pass since its start. It then does not know the
   *     age of the deletions that a dropped replica has missed
   */
  boolean isDue(Instant deletedAt, boolean hasDroppedReplica, boolean isFirstPass, Instant now) {
    return now.isAfter(
        deletedAt.plus(isFirstPass && hasDroppedReplica ? grace() : eraseWithin.dividedBy(2)));
  }

  /**
   * Whether a due pass waits a little. While a projection is paused for long, deletions are swept
   * one after another at half time, and each would cause a pass of its own.
   */
  boolean isTooSoon(Instant deletedAt, Instant lastPass, Instant now) {
    return !mayRepeat(lastPass, now)
        && now.isBefore(deletedAt.plus(eraseWithin.dividedBy(8).multipliedBy(5)));
  }

  /** Whether enough time has passed to rewrite the same files again. */
  boolean mayRepeat(Instant lastBegan, Instant now) {
    return !now.isBefore(lastBegan.plus(eraseWithin.dividedBy(8)));
  }

  /**
   * The time to assume for a deletion of unknown age, so that it is due after the grace period. If
   * it were due at once, a wrong clock would cause one pass after another.
   */
  Instant assumedDeletionTime(Instant firstSeenAt) {
    return firstSeenAt.plus(grace()).minus(eraseWithin.dividedBy(2));
  }

  /**
   * Which followers a pass still waits for. A requested one does not wait for those that are down.
   */
  Patience patience(Instant deletedAt, Instant passBegan, boolean isRequested, Instant now) {
    if (now.isAfter(deletedAt.plus(eraseWithin.dividedBy(4).multipliedBy(3)))
        && now.isAfter(passBegan.plus(grace()))) {
      return Patience.NONE;
    }
    return isRequested ? Patience.RUNNING_FOLLOWERS : Patience.ALL_FOLLOWERS;
  }

  /** Whether an unfinished copy has stood still for so long that a pass may delete it. */
  boolean isStalled(Instant lastProgress, Instant now) {
    return now.isAfter(lastProgress.plus(stallTimeout()));
  }

  /** How long a copy may make no progress before it counts as stalled; 75 s by default. */
  Duration stallTimeout() {
    return grace().dividedBy(4);
  }

  /**
   * Continues a sentence that begins with "It waits until", with the time after which the pass
   * gives up a stalled copy. Empty if the pass does not give it up yet.
   *
   * @param symptom what shows that the copy has stalled
   */
  String describeStall(Patience patience, String symptom) {
    var seconds = stallTimeout().plusMillis(999).toSeconds();
    return patience.endsStalledCopies() ? ", or until " + symptom + " for " + seconds + " s" : "";
  }

  Duration overdue(Instant deletedAt, Instant now) {
    return Collections.max(
        List.of(Duration.ZERO, Duration.between(deletedAt.plus(eraseWithin), now)));
  }
}
