package io.pekkoraft.internal.erasure;

import com.typesafe.config.Config;
import io.pekkoraft.internal.common.util.SettingsReader;
import io.pekkoraft.internal.erasure.ErasurePass.Patience;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;

/**
 * Divides the time within which deleted data must be erased. Deletions gather during the first
 * half, so that they share a pass.
 */
record Deadline(Duration length) {
  private static final String KEY = "pekko-raft.event-store.erase-within";

  /** Lets nodes that start together catch up. */
  private static final Duration GRACE = Duration.ofMinutes(5);

  Deadline {
    if (length.toSeconds() < 1) {
      throw new IllegalArgumentException(
          KEY + " = " + SettingsReader.text(length) + ": it must be at least 1s.");
    }
  }

  static Deadline of(Config config) {
    return new Deadline(config.getDuration(KEY));
  }

  Duration checkInterval() {
    return grace().dividedBy(10);
  }

  private Duration grace() {
    return Collections.min(List.of(GRACE, length.dividedBy(4)));
  }

  /**
   * @param isFirst whether the node has had no pass since its start, or since groups were founded
   *     or deleted. It then does not know the age of the deletions that a dropped replica has
   *     missed
   */
  boolean isDue(Instant deleted, boolean hasDroppedReplica, boolean isFirst, Instant now) {
    return now.isAfter(deleted.plus(isFirst && hasDroppedReplica ? grace() : length.dividedBy(2)));
  }

  /** A deletion of unknown age is due soon, but passes do not follow each other without a pause. */
  Instant assumedInDoubt(Instant seen) {
    return seen.plus(grace()).minus(length.dividedBy(2));
  }

  /** Followers get the third quarter, but an operator does not wait for those that are down. */
  Patience patience(Instant deleted, Instant passBegan, boolean isRequested, Instant now) {
    if (now.isAfter(deleted.plus(length.dividedBy(4).multipliedBy(3)))
        && now.isAfter(passBegan.plus(grace()))) {
      return Patience.NONE;
    }
    return isRequested ? Patience.RUNNING_FOLLOWERS : Patience.ALL_FOLLOWERS;
  }

  Duration overdue(Instant deleted, Instant now) {
    return Collections.max(List.of(Duration.ZERO, Duration.between(deleted.plus(length), now)));
  }
}
