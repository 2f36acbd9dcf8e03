package io.pekkoraft.internal.store.reader;

import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.SequenceRange;
import java.util.List;

/**
 * Describes what a {@link FeedReader} reads: which feeds, from which offset, and whether the reader
 * stops at the current end of the store. A feed is an ordered sequence of entries, such as events.
 * It is identified by a kind (such as events by entity type), a name (such as the entity type
 * {@code Cart}) and a range of slices. An offset is a position in the order of all writes to the
 * event store.
 *
 * @param feeds the feeds to read, at least one. The reader merges the feeds by offset. All feeds
 *     must have the same kind and the same slices, and no entry may be in two feeds. For example, a
 *     query may combine the events of several entity types, but not those of several tags, because
 *     an event can have two tags
 * @param numbers the sequence numbers to read. Used only for the feed of a single persistence id
 * @param after the offset after which the reader starts (exclusive)
 * @param seen the offset to validate, or 0 for no validation. It is normally set if the consumer
 *     resumes from an offset that it has received earlier, and does not affect where the reader
 *     starts. The reader fails if the store detects that it has no write with this offset, for
 *     example because a restore from a backup has discarded the write. An offset that a migration
 *     imported from another journal is always accepted
 * @param isLive true if the reader waits for new entries and keeps retrying during outages, or
 *     false if the reader completes after the entries that already exist
 */
public record FeedQuery(
    List<Feed> feeds, SequenceRange numbers, long after, long seen, boolean isLive) {
  /**
   * The maximum number of feeds in one query. The number is limited because each feed can need a
   * cursor in every event group (a Raft group that stores a share of the entities), and because a
   * projection that runs the query records each feed.
   */
  public static final int MAX_FEEDS = 64;

  public FeedQuery(Feed feed, SequenceRange numbers, long after, long seen, boolean isLive) {
    this(List.of(feed), numbers, after, seen, isLive);
  }

  /**
   * Returns a query that continues after an offset that an earlier query has delivered. If {@code
   * offset} is 0, the query starts at the beginning.
   */
  public static FeedQuery resuming(List<Feed> feeds, long offset, boolean isLive) {
    return new FeedQuery(feeds, SequenceRange.ALL, offset, Offsets.ofWhole(offset), isLive);
  }

  public static FeedQuery resuming(Feed feed, long offset, boolean isLive) {
    return resuming(List.of(feed), offset, isLive);
  }

  /**
   * Returns the first feed. Callers use it to find the kind and the slices, which are the same for
   * all feeds of the query.
   */
  public Feed firstFeed() {
    return feeds.get(0);
  }
}
