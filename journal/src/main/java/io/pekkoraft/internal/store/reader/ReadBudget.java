package io.pekkoraft.internal.store.reader;

import io.pekkoraft.internal.store.FeedPage;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Limits the memory that the {@link FeedReader}s of a node use. A reader runs one query against the
 * event store, such as the query for all events with a tag. It fetches the results (its
 * <em>entries</em>) in pages, and delivers them to the query's consumer. Half of the budget is for
 * the fetches in flight, and the other half is for entries that have been read ahead and are
 * waiting for their consumer.
 *
 * <p>The entries that have been read ahead are treated as a cache. When they exceed their half, the
 * readers that have been inactive for the longest time drop their entries and fetch them again
 * later. A reader therefore never waits for another reader to release memory.
 */
final class ReadBudget {
  private static final int MIN_CHUNK_BYTES = 16 << 10;

  private final long maxBufferedBytes;

  /**
   * The normal size limit of a fetched page, in bytes. It is chosen so that the maximum number of
   * concurrent fetches fits in half of the budget.
   */
  private int maxPageBytes;

  /** The readers that may have buffered entries, least recently used first. */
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
   * Returns the size limit, in bytes, of a chunk of entries that a consumer receives at a time,
   * given the number of open readers. Each consumer may hold a chunk, and a delivered chunk no
   * longer counts toward the budget. To limit this uncounted memory, chunks shrink as the number of
   * readers grows. With few readers, large chunks are faster: each chunk is a separate task of the
   * {@link ReaderHost}, and each task must wait for a thread that also serves writes.
   */
  long chunkBytes(int readers) {
    return Math.max(MIN_CHUNK_BYTES, Math.min(FeedPage.MAX_BYTES, maxBufferedBytes / 8 / readers));
  }

  /**
   * Returns true if enough of the budget is free for a {@link FeedCursor} to fetch more entries
   * before its buffer is empty.
   */
  boolean isAmple() {
    return bufferedBytes < maxBufferedBytes / 2;
  }

  long bufferedBytes() {
    return bufferedBytes;
  }

  void add(long bytes) {
    bufferedBytes += bytes;
  }

  /**
   * Marks a reader as the most recently used, and drops the buffers of the least recently used
   * readers while the buffers exceed their half of the budget. Call this method after the reader
   * has delivered what it can, so that the reader makes progress however small the budget is.
   */
  void usedBy(FeedReader reader) {
    holders.remove(reader);
    holders.add(reader);
    // The buffers can still be too large when holders is empty. The node polls the event store for
    // new writes on behalf of all its readers. One response can fill the buffers of several
    // readers, and some of them may not be in holders yet. The excess is temporary, because each of
    // these readers calls this method next.
    while (bufferedBytes > maxBufferedBytes && !holders.isEmpty()) {
      evict(holders.iterator().next());
    }
  }

  void evict(FeedReader reader) {
    holders.remove(reader);
    reader.dropBuffers();
  }
}
