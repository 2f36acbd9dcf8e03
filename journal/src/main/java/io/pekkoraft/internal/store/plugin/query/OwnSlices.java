package io.pekkoraft.internal.store.plugin.query;

import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.Feed.Share;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.schema.FeedIndex;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Selects the entries (events or changes of durable states) that one projection instance has to
 * process, among the results of a query such as {@code eventsBySlices}. The instances of a
 * projection divide Pekko's slices among themselves. An instance processes the entries of the
 * slices that it owns, except for the entries that a previous owner of a slice has already
 * processed.
 *
 * <p>For example, if the instance has taken over slice 7 from an instance that had reached offset
 * 500, it receives only the entries of slice 7 above 500, even if its own offset is 400.
 */
final class OwnSlices {
  /**
   * For each slice, an offset up to which the slice has already been processed. The key is the
   * entity type as {@link FeedIndex#typeOf} returns it, and the array is indexed by slice. The
   * offset is {@code Long.MAX_VALUE} for a slice that the instance does not own.
   */
  private final Map<String, long[]> processedTo = new HashMap<>();

  OwnSlices(List<Share> shares) {
    for (var share : shares) {
      var feed = share.feed();
      var ofType = processedTo.computeIfAbsent(feed.name(), type -> noSlices());
      Arrays.fill(ofType, feed.minSlice(), feed.maxSlice() + 1, share.after());
    }
  }

  private static long[] noSlices() {
    var offsets = new long[Slices.COUNT];
    Arrays.fill(offsets, Long.MAX_VALUE);
    return offsets;
  }

  /**
   * Returns true if the instance owns the entry's slice and the entry has not been fully processed.
   * If an event adapter splits the entry into several parts, some of the parts may already have
   * been processed.
   */
  boolean includes(Entry entry) {
    return entry.offset() > startOf(entry);
  }

  /**
   * Returns the offset after which the instance must process the entry's slice, or {@code
   * Long.MAX_VALUE} if the instance does not own that slice.
   */
  long startOf(Entry entry) {
    var id = entry.persistenceId();
    var ofType = processedTo.get(FeedIndex.typeOf(id));
    return ofType == null ? Long.MAX_VALUE : ofType[Slices.sliceOf(id)];
  }
}
