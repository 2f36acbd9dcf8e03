package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.FeedSubscription;
import io.pekkoraft.internal.store.FeedSubscription.Update;
import io.pekkoraft.internal.store.GroupProgress;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.replica.StoreException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Adds pages of new entries to the reply to a <em>watch</em>. A watch is the long poll with which a
 * node waits for writes to an event group (one of the event store's Raft groups) on behalf of its
 * live queries. A query can subscribe to its feeds (the sequences of entries that it reads), and a
 * page in the reply saves the query a separate fetch request. The pages are read by {@link
 * FeedScan}, just as for an ordinary fetch.
 *
 * <p>All live queries of a node share the reply, so a problem of one query must neither fail the
 * other queries nor make the reply large. A page is therefore omitted if reading it fails, if it
 * contains a very large entry, or if it reports a gap (events that were removed before a projection
 * read them). The affected query then sends its own fetch, which reports the error or the gap, or
 * reads the large entry within the usual memory limits. Only a failure of the store itself ({@link
 * StoreException}) is passed on to the caller.
 */
public final class SubscribedPages {
  private SubscribedPages() {}

  /** Returns true if at least one subscription asks for a page and its feed has changed. */
  public static boolean areWanted(GroupProgress progress, List<FeedSubscription> subscriptions) {
    for (var i = 0; i < progress.updates().size(); i++) {
      if (progress.updates().get(i).hasChanged() && subscriptions.get(i).fetch().isPresent()) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns {@code progress} with pages added for the changed feeds whose subscriptions ask for a
   * page. The pages include no entries after the group's last write as reported by {@code
   * progress}. A page is omitted if the total size of the earlier pages has already reached the
   * maximum size requested for that page.
   *
   * @param progress the reply to the watch, which has one update for each subscription, in the same
   *     order
   * @param handle a consistent snapshot of the group's data that includes the last batch of writes
   *     reported by {@code progress}
   */
  public static GroupProgress addTo(
      GroupProgress progress, List<FeedSubscription> subscriptions, ReadHandle handle) {
    var updates = new ArrayList<>(progress.updates());
    var limited = RequestRules.reserving(handle, SubscribedPages::rejectIfLarge);
    var bytes = 0L;
    for (var i = 0; i < updates.size(); i++) {
      var fetch = subscriptions.get(i).fetch();
      if (updates.get(i).hasChanged() && fetch.isPresent() && bytes < fetch.get().maxBytes()) {
        var page = read(fetch.get().upTo(progress.lastOffset()), limited);
        updates.set(i, new Update(true, page));
        for (var entry : page.map(FeedPage::entries).orElse(List.of())) {
          bytes += entry.bytes();
        }
      }
    }
    return progress.with(updates);
  }

  private static Optional<FeedPage> read(Fetch fetch, ReadHandle handle) {
    try {
      return Optional.of(FeedScan.read(fetch, handle)).filter(page -> !page.hasGap());
    } catch (StoreException diskFailure) {
      throw diskFailure;
    } catch (RuntimeException problemOfOneQuery) {
      return Optional.empty();
    }
  }

  private static void rejectIfLarge(long bytes) {
    if (bytes > FeedPage.MAX_BYTES) {
      throw new IllegalStateException("The value is too large for the reply to a watch.");
    }
  }
}
