package io.pekkoraft.internal.store;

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
public record Ownership(List<Share> shares, long changedAt, long askedAt) {
  /**
   * A range of slices.
   *
   * @param after all its entries up to this offset are processed, even if the offset of the
   *     instance is lower
   */
  public record Share(Feed feed, long after) {
    Share atLeast(long offset) {
      return new Share(feed, Math.max(after, offset));
    }

    List<Share> within(List<Feed> feeds) {
      return Share.ofAll(feed.without(feed.without(feeds)), after);
    }

    List<Share> without(List<Feed> feeds) {
      return Share.ofAll(feed.without(feeds), after);
    }

    static List<Share> ofAll(List<Feed> feeds, long after) {
      return feeds.stream().map(feed -> new Share(feed, after)).toList();
    }
  }

  /** Of an instance that has had no handover. */
  public static Ownership of(List<Feed> sources) {
    return new Ownership(Share.ofAll(sources.stream().filter(Feed::isBySlices).toList(), 0), 0, 0);
  }

  public List<Feed> feeds() {
    return shares.stream().map(Share::feed).toList();
  }

  Ownership withShares(List<Share> next) {
    return new Ownership(next, changedAt, askedAt);
  }

  Ownership withAskedAt(long time) {
    return new Ownership(shares, changedAt, time);
  }
}
