package io.pekkoraft.internal.projection.state;

import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Share;
import java.util.List;

/**
 * The slices whose progress one instance of a projection records. Each slice of an entity type has
 * at most one owner, and changes it only by a {@link SliceHandover}.
 *
 * @param shares each lies either wholly within the instance's sources, or wholly outside them. The
 *     instance has read those outside in an earlier release, and keeps them for the next owner
 * @param changedAt the revision that the last handover has given to the instance's offset, or 0
 * @param askedAt when another instance has asked for some of the slices, in milliseconds since
 *     1970; 0 if the instance has answered since
 */
public record SliceOwnership(List<Share> shares, long changedAt, long askedAt) {

  /** Of an instance that has had no handover. */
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
