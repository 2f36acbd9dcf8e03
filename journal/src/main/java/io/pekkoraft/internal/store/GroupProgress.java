package io.pekkoraft.internal.store;

import java.util.List;
import java.util.Optional;

/**
 * The reply to a <em>watch</em> ({@link EventRequest.Watch}), with which a reader asks an event
 * group whether it has new events. An event group is a Raft group that stores a share of the event
 * store's entities. The reply comes from the group's <em>writer</em>, the actor that serves
 * requests on the leader's node.
 *
 * <p>A <em>feed</em> is the sequence of events, durable states or persistence ids that one query
 * reads, such as all events with one tag. A watch may have {@linkplain FeedSubscription
 * subscriptions}, each of which names the feed of one query.
 *
 * <p>A query merges the events of all groups by offset (the position in the order of all writes),
 * so it must also know which offsets can no longer appear. The <em>watermark</em> provides this.
 * For example, if the last offset is 80 and the watermark is 100, the reader fetches this group's
 * events up to 80, and may then deliver the events of other groups up to 100.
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
 * @param topics the hashes of the topics, such as tags, entity types and persistence ids, that were
 *     written after {@link EventRequest.Watch#after}, so that only the affected queries need to
 *     fetch. The value is absent if the writer does not remember these writes. It is also absent if
 *     the watch waits only for writes to its subscribed feeds. Without the value, every query must
 *     assume that its feed has changed, unless {@code updates} shows otherwise
 * @param updates one update for each subscription of the watch, in the order of the subscriptions.
 *     An update tells whether the feed has changed, and may contain what was added to the feed. The
 *     list may be empty instead, for example if the watch did not ask to wait for the next write.
 *     It is also empty if the writer could not compare all writes above the offset {@code after}
 *     with the subscriptions, because it did not remember some of them. The queries with a
 *     subscription then use {@code topics} to decide whether to fetch, as the other queries do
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
