package io.pekkoraft.internal.store.reader;

import io.pekkoraft.internal.store.FeedPage;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * The memory of a node's readers: one half for the fetches under way, and one for the entries that
 * were read ahead. The latter are a cache. The readers that have been stalled longest lose theirs,
 * and fetch them again, so no reader waits for another's memory.
 */
final class ReadBudget {
  private static final int MIN_CHUNK_BYTES = 16 << 10;

  private final long maxBufferedBytes;

  /** So small that the most fetches that can be under way fit their half. */
  private int maxPageBytes;

  /** The least recently used first. */
  private final Set<FeedReader> holders = new LinkedHashSet<>();

  private long bufferedBytes;

  ReadBudget(long maxBytes) {
    this.maxBufferedBytes = maxBytes / 2;
  }

  void divideAmong(int maxFetches) {
    maxPageBytes = (int) Math.min(FeedPage.MAX_BYTES, maxBufferedBytes / maxFetches);
  }

  int maxPageBytes() {
    return maxPageBytes;
  }

  /**
   * How much a consumer takes at a time, and then holds outside the budget. Each chunk waits for a
   * turn of a thread that writes also use, so few readers get large ones.
   */
  long chunkBytes(int readers) {
    return Math.max(MIN_CHUNK_BYTES, Math.min(FeedPage.MAX_BYTES, maxBufferedBytes / 8 / readers));
  }

  /** Whether a cursor may fetch before it is empty. */
  boolean isAmple() {
    return bufferedBytes < maxBufferedBytes / 2;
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
    // The reply to a watch fills the buffers of several readers at once. Those that are not holders
    // yet call this method next, so the budget can stay exceeded until the last of them has done
    // so.
    while (bufferedBytes > maxBufferedBytes && !holders.isEmpty()) {
      evict(holders.iterator().next());
    }
  }

  void evict(FeedReader reader) {
    holders.remove(reader);
    reader.dropBuffers();
  }
}
