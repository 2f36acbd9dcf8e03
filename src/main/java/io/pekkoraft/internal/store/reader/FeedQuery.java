package io.pekkoraft.internal.store.reader;

import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.SequenceRange;

/**
 * What a {@link FeedReader} reads.
 *
 * @param after it begins above this offset
 * @param seen it fails unless this offset is imported, or belongs to the history of the store
 * @param isLive whether it waits for further entries, and outlasts outages
 */
public record FeedQuery(Feed feed, SequenceRange numbers, long after, long seen, boolean isLive) {
  /** Continues after an offset that a query has delivered, or begins at 0. */
  public static FeedQuery resuming(Feed feed, long offset, boolean isLive) {
    return new FeedQuery(feed, SequenceRange.ALL, offset, Offsets.ofWhole(offset), isLive);
  }
}
