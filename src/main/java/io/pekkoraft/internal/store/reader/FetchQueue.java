package io.pekkoraft.internal.store.reader;

import java.util.LinkedHashSet;
import java.util.Set;

/** Limits the fetches that are under way, and so their memory and their share of the store. */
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
      next.fetch(
          () -> {
            free++;
            startNext();
          });
    }
  }
}
