package io.pekkoraft.internal.store.reader;

import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Limits the number of concurrent fetches, which are the requests with which a {@link FeedCursor}
 * reads a page of entries from the event store. Cursors wait for their turn in the order of their
 * arrival. The limit bounds both the memory for the responses and the load that queries put on the
 * store.
 */
final class FetchQueue {
  private final Set<FeedCursor> waiting = new LinkedHashSet<>();
  private int free;

  FetchQueue(int maxInFlight) {
    this.free = maxInFlight;
  }

  void add(FeedCursor cursor) {
    waiting.add(cursor);
    startNext();
  }

  void remove(FeedCursor cursor) {
    waiting.remove(cursor);
  }

  private void startNext() {
    if (free > 0 && !waiting.isEmpty()) {
      var next = waiting.iterator().next();
      waiting.remove(next);
      free--;
      next.fetch(() -> {
        free++;
        startNext();
      });
    }
  }
}
