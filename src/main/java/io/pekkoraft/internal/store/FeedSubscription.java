package io.pekkoraft.internal.store;

import io.pekkoraft.internal.store.EventRequest.Fetch;
import java.util.Optional;

/**
 * Names the feed of one live query in a {@link EventRequest.Watch}. Without it, the writer would
 * answer the watch after every write, and the query would need a second request to fetch its
 * events. With it, a query for slices 0 to 511 is not woken by an event in slice 700, and gets an
 * event in slice 300 with the reply.
 *
 * @param topic the hash of the feed's topic
 * @param maxSlice inclusive
 * @param fetch the request that the query would send after a write to its feed. The writer executes
 *     it up to the last offset in its reply. Empty if the query could not use the page
 */
public record FeedSubscription(int topic, int minSlice, int maxSlice, Optional<Fetch> fetch) {
  public boolean contains(int slice) {
    return minSlice <= slice && slice <= maxSlice;
  }

  /**
   * What the reply to a watch says about one subscription.
   *
   * @param hasChanged false only if no write after the watch's offset has added to the feed
   * @param page the result of the subscription's fetch. If it is empty although the feed has
   *     changed, the query sends its own fetch
   */
  public record Update(boolean hasChanged, Optional<FeedPage> page) {}
}
