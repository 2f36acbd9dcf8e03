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
 * Reads the pages that the reply to a watch carries. Each is read by {@link FeedScan}, like the
 * page of any fetch.
 *
 * <p>All live queries of a node share the reply, so the problem of one query must not fail the
 * others, nor make the reply large. Such a page is left out. Its query then sends its own fetch,
 * which reports the error or the gap, or reads the large entry within the limits for memory.
 */
public final class SubscribedPages {
  private SubscribedPages() {}

  /** Whether a feed has changed whose subscription asks for a page. */
  public static boolean areWanted(GroupProgress progress, List<FeedSubscription> subscriptions) {
    for (var i = 0; i < progress.updates().size(); i++) {
      if (progress.updates().get(i).hasChanged() && subscriptions.get(i).fetch().isPresent()) {
        return true;
      }
    }
    return false;
  }

  /**
   * Adds the pages of the changed feeds, up to the last offset of {@code progress}. No further page
   * is read once the earlier ones together have its maximum size.
   *
   * @param progress has an update for each subscription
   * @param handle includes the last batch of {@code progress}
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
