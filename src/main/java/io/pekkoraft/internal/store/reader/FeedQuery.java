package io.pekkoraft.internal.store.reader;

import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.SequenceRange;
import java.util.List;

/**
 * What a {@link FeedReader} reads.
 *
 * @param feeds at least one. They have the same kind and slices, and different names, so no entry
 *     is in two of them. The reader merges them by offset
 * @param after it begins above this offset
 * @param seen it fails unless this offset is imported, or belongs to the history of the store
 * @param isLive whether it waits for further entries, and outlasts outages
 */
public record FeedQuery(
    List<Feed> feeds, SequenceRange numbers, long after, long seen, boolean isLive) {
  /** Each feed costs a cursor in each group, and a projection records each as a source. */
  public static final int MAX_FEEDS = 64;

  public FeedQuery(Feed feed, SequenceRange numbers, long after, long seen, boolean isLive) {
    this(List.of(feed), numbers, after, seen, isLive);
  }

  /** Continues after an offset that a query has delivered, or begins at 0. */
  public static FeedQuery resuming(List<Feed> feeds, long offset, boolean isLive) {
    return new FeedQuery(feeds, SequenceRange.ALL, offset, Offsets.ofWhole(offset), isLive);
  }

  public static FeedQuery resuming(Feed feed, long offset, boolean isLive) {
    return resuming(List.of(feed), offset, isLive);
  }

  /** One of the feeds, for the kind and the slices that they all have. */
  public Feed firstFeed() {
    return feeds.get(0);
  }
}
