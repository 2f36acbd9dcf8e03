package io.pekkoraft.internal.store;

import io.pekkoraft.internal.store.EventRequest.Fetch;
import java.util.Optional;

/**
 * Identifies one feed of a live query in an {@link EventRequest.Watch}. A feed is the sequence of
 * entries that a query reads, such as the events with one tag. The entries are ordered by offset,
 * which is the position of a write in the order of all writes. A watch is the long poll with which
 * a node waits for writes to an event group (a Raft group that stores some of the slices) after a
 * given offset. The watch is answered by the <em>writer</em>, the actor on the leader's node that
 * serves the group's requests.
 *
 * <p>Without subscriptions, the writer would answer the watch after every write to an entity, and
 * the query would need a second request to fetch its events. With a subscription, a query for the
 * slices 0 to 511 is not woken by an event in slice 700, and it can receive an event in slice 300
 * directly in the reply.
 *
 * @param topic the hash of the feed's {@code FeedTopic}, which describes what the feed contains
 *     regardless of its slices, such as the events with the tag {@code orders}
 * @param maxSlice the last slice of the feed, inclusive
 * @param fetch the request with which the query would read a page of new entries, or empty if the
 *     query wants no page in the reply, for example because it is still catching up. If the feed
 *     has changed, the writer may execute this request and include the page in its reply to the
 *     watch. That reply also reports the group's last offset, and the page has no entries above
 *     that offset
 */
public record FeedSubscription(int topic, int minSlice, int maxSlice, Optional<Fetch> fetch) {
  public boolean contains(int slice) {
    return minSlice <= slice && slice <= maxSlice;
  }

  /**
   * The part of the reply to a watch that concerns one subscription.
   *
   * @param hasChanged true if the feed may have new entries. It is false only if no write after the
   *     watch's offset, other than an import, has added an entry to the feed
   * @param page the result of the subscription's fetch request. If the page is absent although the
   *     feed has changed, the query must send its own fetch request
   */
  public record Update(boolean hasChanged, Optional<FeedPage> page) {}
}
