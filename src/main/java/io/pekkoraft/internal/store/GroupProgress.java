package io.pekkoraft.internal.store;

import java.util.List;
import java.util.Optional;

/**
 * The reply of an event group (a Raft group that stores a share of the event store's entities) to a
 * <em>watch</em> ({@link EventRequest.Watch}), with which a reader asks whether there are new
 * events. It comes from the group's <em>writer</em>, the actor that serves requests on the leader's
 * node. A watch may have {@linkplain FeedSubscription subscriptions}, each of which names the
 * <em>feed</em> (the sequence of entries) that one query reads.
 *
 * <p>A query merges the events of all groups by offset (the position of a write in the order of all
 * writes), so it must also know which offsets can no longer appear. The <em>watermark</em> provides
 * this. For example, if the last offset is 80 and the watermark is 100, the reader fetches this
 * group's events up to 80, and may then deliver the events of other groups up to 100.
 *
 * @param watermark the offset at or below which the group will commit no further write
 * @param lastOffset the offset of the last committed write. It is at most the watermark
 * @param lastBatch the number of a batch, which is the unit in which the writer replicates writes
 *     through Raft. A replica that has applied this batch contains all writes up to {@code
 *     lastOffset}
 * @param boundary an offset at or above {@link EventRequest.Watch#atLeast} that does not split an
 *     atomic write. A finite query passes its intended end as {@code atLeast}. Each event of an
 *     atomic write has its own offset, so that end may lie between two events of one write, and the
 *     query therefore reads on to the boundary. The value is valid only if the watermark has
 *     reached {@code atLeast}
 * @param topics the hashes of the tags, entity types and persistence ids that were written after
 *     {@link EventRequest.Watch#after}, so that only the affected queries need to fetch. It is
 *     absent if the writer no longer remembers these writes, in which case all queries must fetch.
 *     It is also absent in the reply to a selective watch, which waits only for its subscribed
 *     feeds
 * @param updates either one update for each subscription of the watch, in the order of the
 *     subscriptions, or an empty list. An update tells whether the feed has changed, and may
 *     contain its new entries. If the list is empty, {@code topics} also applies to the subscribed
 *     feeds
 */
public record GroupProgress(
    long watermark,
    long lastOffset,
    long lastBatch,
    long boundary,
    Optional<List<Integer>> topics,
    List<FeedSubscription.Update> updates) {
  public GroupProgress with(List<FeedSubscription.Update> newUpdates) {
    return new GroupProgress(watermark, lastOffset, lastBatch, boundary, topics, newUpdates);
  }
}
