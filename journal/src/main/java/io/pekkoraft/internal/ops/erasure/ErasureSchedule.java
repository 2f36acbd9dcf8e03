package io.pekkoraft.internal.ops.erasure;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;

/**
 * The timing rules for erasing deleted data from a node's files. Deleted data must be erased within
 * {@code pekko-raft.event-store.erase-within}. Erasing is expensive, because an {@link ErasurePass}
 * rewrites whole databases, so the node first lets deletions accumulate. The pass also discards
 * Raft log entries, because they may contain the deleted data. The closer the deadline comes, the
 * less the pass waits for anything else. With the default of 7 days:
 *
 * <pre>
 * day 0     The oldest deletion happens. Later deletions accumulate and share its pass.
 * day 3.5   Deleted events are no longer retained for projections. The pass starts, but waits
 *           for followers that still need the Raft log.
 * day 5.25  The pass no longer waits for followers, and aborts the replica copies and backups
 *           that delay it.
 * day 7     The erasure is overdue, which raises an alert.
 * </pre>
 *
 * <p>All instants refer to the monotonic clock. {@link DeletionAge} explains why.
 */
record ErasureSchedule(Duration eraseWithin) {
  private static final String KEY = "pekko-raft.event-store.erase-within";

  /**
   * The length of the <em>grace period</em>. If a quarter of {@code erase-within} is shorter, that
   * quarter is used instead. Even when the deadline is near, a pass waits up to this long for
   * followers, so that nodes that start together can catch up with each other first. The same
   * period delays the start of a pass for deletions of unknown age.
   */
  private static final Duration GRACE = Duration.ofMinutes(5);

  /**
   * Specifies which lagging followers an erasure pass waits for before it discards a Raft log: all
   * followers, only those that are running, or none. A lagging follower that the pass does not wait
   * for may afterwards have to copy the whole replica from another node.
   */
  enum Patience {
    ALL_FOLLOWERS,
    RUNNING_FOLLOWERS,

    /**
     * The deadline is near, so the pass waits for no follower, and also aborts the replica copies
     * and backups that delay it.
     */
    NONE;

    /**
     * Returns true if the pass aborts a stalled copy of a replica between nodes, instead of waiting
     * for the copy to resume.
     */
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
   * Returns true if an erasure pass should start, which is normally when half of {@code
   * erase-within} has elapsed since {@code deletedAt}.
   *
   * <p>A replica is <em>dropped</em> when, for example, it is removed from the node or replaced by
   * a copy from another node. Its data may then remain in other files, such as the node's
   * write-ahead log. If the replica had fallen behind, this includes data that its group has
   * deleted without this node's knowledge. A node that has just started may have been down for a
   * long time, so these deletions may be much older than {@code deletedAt}. If both flags are true,
   * the pass is therefore already due after the {@linkplain #GRACE grace period}.
   *
   * @param deletedAt the time of the oldest deletion that the node knows of and has not yet erased
   * @param hasDroppedReplica whether the node has dropped a replica that may have missed deletions
   * @param isFirstPass whether the node has completed no pass since it started
   */
  boolean isDue(Instant deletedAt, boolean hasDroppedReplica, boolean isFirstPass, Instant now) {
    return now.isAfter(
        deletedAt.plus(isFirstPass && hasDroppedReplica ? grace() : eraseWithin.dividedBy(2)));
  }

  /**
   * Returns true if a pass that is due should be delayed because the previous pass started less
   * than an eighth of {@code erase-within} ago. The delay ends at the latest when five eighths of
   * {@code erase-within} have elapsed since the deletion: the usual half, plus that eighth.
   *
   * <p>The delay matters if a projection is paused for a long time. The store then retains the
   * deleted events that the projection needs, and normally removes each of them from the database
   * only when almost half of {@code erase-within} has elapsed since its deletion. That is about the
   * age at which a deletion makes a pass due, so without the delay each such event could cause its
   * own pass.
   */
  boolean isTooSoon(Instant deletedAt, Instant lastPass, Instant now) {
    return !mayRepeat(lastPass, now)
        && now.isBefore(deletedAt.plus(eraseWithin.dividedBy(8).multipliedBy(5)));
  }

  /**
   * Returns true if enough time has elapsed since the start of the last pass, or of its last round,
   * so that the same files may be rewritten again. A pass repeats its work in a further
   * <em>round</em> if it had to leave out a part, such as a failing replica. The minimum interval
   * is an eighth of {@code erase-within}.
   */
  boolean mayRepeat(Instant lastBegan, Instant now) {
    return !now.isBefore(lastBegan.plus(eraseWithin.dividedBy(8)));
  }

  /**
   * Returns the time to assume for a deletion of unknown age. The age is unknown if the wall-clock
   * timestamp that was stored with the deletion is in the future by more than the tolerated clock
   * skew.
   *
   * <p>The result is chosen so that a pass is due one grace period after the node first saw the
   * deletion. While a wall clock is wrong, every new deletion may have such a timestamp. Without
   * the grace period, these deletions would cause one pass after another.
   */
  Instant assumedDeletionTime(Instant firstSeenAt) {
    return firstSeenAt.plus(grace()).minus(eraseWithin.dividedBy(2));
  }

  /**
   * Returns which lagging followers a pass still waits for. If an erasure has been requested and
   * the request is ready to be served, the pass does not wait for followers that are down. The pass
   * waits for no follower in the last quarter of {@code erase-within}, provided that it has already
   * run for the grace period.
   */
  Patience patience(Instant deletedAt, Instant passBegan, boolean isRequested, Instant now) {
    if (now.isAfter(deletedAt.plus(eraseWithin.dividedBy(4).multipliedBy(3)))
        && now.isAfter(passBegan.plus(grace()))) {
      return Patience.NONE;
    }
    return isRequested ? Patience.RUNNING_FOLLOWERS : Patience.ALL_FOLLOWERS;
  }

  /**
   * Returns true if an unfinished copy of a replica has made no progress for so long that a pass
   * may delete the copy's files.
   */
  boolean isStalled(Instant lastProgress, Instant now) {
    return now.isAfter(lastProgress.plus(stallTimeout()));
  }

  /**
   * Returns how long a copy of a replica may make no progress before it counts as stalled. With the
   * default settings, this is 75 seconds.
   */
  Duration stallTimeout() {
    return grace().dividedBy(4);
  }

  /**
   * Returns a clause for the operator that states when the pass will abort a stalled copy, such as
   * ", or until no data has arrived for 75 s". The clause continues a sentence that starts with "It
   * waits until". Returns the empty string if the pass does not abort stalled copies yet.
   *
   * @param symptom the observation that shows that the copy has stalled, such as "no data has
   *     arrived"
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
