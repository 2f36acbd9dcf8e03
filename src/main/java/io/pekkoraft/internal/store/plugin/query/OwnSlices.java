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
 * What an instance of a projection may take from a query by slices: the entries of the slices that
 * it owns, apart from those that their former owners have processed.
 */
final class OwnSlices {
  /** By the qualified entity type, and then by slice. */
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

  /** Whether the entry is unprocessed, at least in some of the parts into which it is split. */
  boolean includes(Entry entry) {
    return entry.offset() > startOf(entry);
  }

  /** The offset after which the slice of the entry continues. */
  long startOf(Entry entry) {
    var id = entry.persistenceId();
    var ofType = processedTo.get(FeedIndex.typeOf(id));
    return ofType == null ? Long.MAX_VALUE : ofType[Slices.sliceOf(id)];
  }
}
