package io.pekkoraft.internal.store.plugin.query;

import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.Feed.Share;
import io.pekkoraft.internal.store.FeedPage.Entry;
import java.util.Arrays;
import java.util.List;

/**
 * What an instance of a projection may take from a query by slices: the entries of the slices that
 * it owns, apart from those that their former owners have processed.
 */
final class OwnSlices {
  private final long[] processedTo = new long[Slices.COUNT];

  /**
   * @param shares of one entity type
   */
  OwnSlices(List<Share> shares) {
    Arrays.fill(processedTo, Long.MAX_VALUE);
    for (var share : shares) {
      Arrays.fill(processedTo, share.feed().minSlice(), share.feed().maxSlice() + 1, share.after());
    }
  }

  /** Whether the entry is unprocessed, at least in some of the parts into which it is split. */
  boolean includes(Entry entry) {
    return entry.offset() > startOf(entry);
  }

  /** The offset after which the slice of the entry continues. */
  long startOf(Entry entry) {
    return processedTo[Slices.sliceOf(entry.persistenceId())];
  }
}
