package io.pekkoraft.internal.eventstore.reader;

import io.pekkoraft.internal.eventstore.FeedPage;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * The memory of a node's readers: one half for the fetches under way, and one for the entries that
 * were read ahead. The latter are a cache. The readers that have been stalled longest lose theirs,
 * and fetch them again, so no reader waits for another's memory.
 */
final class ReadBudget {
  private final long maxBufferedBytes;
  private final int maxPageBytes;

  /** The least recently used first. */
  private final Set<FeedReader> holders = new LinkedHashSet<>();

  private long bufferedBytes;

  ReadBudget(long maxBytes, int maxFetches) {
    this.maxBufferedBytes = maxBytes / 2;
    this.maxPageBytes = (int) Math.min(FeedPage.MAX_BYTES, maxBytes / 2 / maxFetches);
  }

  int maxPageBytes() {
    return maxPageBytes;
  }

  long bufferedBytes() {
    return bufferedBytes;
  }

  void add(long bytes) {
    bufferedBytes += bytes;
  }

  /** Call it after the reader has delivered what it can, so that it progresses with any budget. */
  void usedBy(FeedReader reader) {
    holders.remove(reader);
    holders.add(reader);
    while (bufferedBytes > maxBufferedBytes) {
      evict(holders.iterator().next());
    }
  }

  void evict(FeedReader reader) {
    holders.remove(reader);
    reader.dropBuffers();
  }
}
