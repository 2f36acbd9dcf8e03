package io.pekkoraft.internal.projection.state;

import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Share;
import java.util.List;

/**
 * The slices that one instance of a projection owns, which means that the instance records how far
 * they are processed. Each slice of an entity type has at most one owner, and the owner changes
 * only through a {@link SliceHandover}.
 *
 * @param shares the owned slice ranges. Each range is either entirely within the instance's sources
 *     (the queries that it currently reads) or entirely outside them. A range is outside if the
 *     instance has stopped reading it, for example with a new release of the application. The
 *     instance keeps such a range so that the next owner knows how far the range is processed
 * @param changedAt the revision (the number of writes) that the instance's stored offset had right
 *     after {@link SliceHandover} last wrote it, normally in a handover, or 0 if that has never
 *     happened. A running instance detects a handover by an increase of {@code changedAt}
 * @param askedAt the time at which another instance asked to take over some of the slices, in
 *     milliseconds since 1970, or 0 if the owner has no such request to answer. An owner that is
 *     still running answers by resetting the value to 0, and thereby keeps the slices. If it does
 *     not do so within {@link SliceHandover#PATIENCE_MILLIS}, the other instance may take them
 */
public record SliceOwnership(List<Share> shares, long changedAt, long askedAt) {

  /**
   * Returns the ownership of an instance that reads the given sources and has not taken part in a
   * handover.
   */
  public static SliceOwnership of(List<Feed> sources) {
    return new SliceOwnership(
        Share.ofAll(sources.stream().filter(Feed::isBySlices).toList(), 0), 0, 0);
  }

  public List<Feed> feeds() {
    return shares.stream().map(Share::feed).toList();
  }

  SliceOwnership withShares(List<Share> next) {
    return new SliceOwnership(next, changedAt, askedAt);
  }

  SliceOwnership withAskedAt(long time) {
    return new SliceOwnership(shares, changedAt, time);
  }
}
