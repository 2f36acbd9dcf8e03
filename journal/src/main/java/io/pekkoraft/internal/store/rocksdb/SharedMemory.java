package io.pekkoraft.internal.store.rocksdb;

import java.util.concurrent.atomic.AtomicInteger;
import org.rocksdb.Cache;
import org.rocksdb.LRUCache;
import org.rocksdb.WriteBufferManager;

/**
 * The block cache and the write buffer budget that all RocksDB databases of a node share, so that
 * the node's memory use does not grow with the number of its replicas. Thread-safe.
 *
 * <p>When the write buffer budget is used up, RocksDB flushes only the database that is being
 * written. If idle databases held full buffers, a busy database would therefore write a tiny SST
 * file for each batch. To prevent this, each database is limited to a {@link Share}, and the shares
 * are sized so that their sum stays below the budget. A share has a minimum size, however, so the
 * sum can exceed the budget if there are many databases.
 */
final class SharedMemory implements AutoCloseable {
  private static final long MAX_BUFFER_BYTES = 64 << 20;
  private static final long MIN_BUFFER_BYTES = 256 << 10;
  private static final int MAX_OPEN_FILES = 2048;
  private static final int MIN_OPEN_FILES = 32;

  final Cache cache;
  final WriteBufferManager buffers;

  private final long bufferBytes;
  private final AtomicInteger databases = new AtomicInteger();

  /**
   * The resources that one database may use: the size of one write buffer in bytes, and the number
   * of open files.
   */
  record Share(long bufferBytes, int openFiles) {}

  /**
   * Creates the shared cache and the write buffer budget.
   *
   * @param bytes the combined limit for write buffers, indexes, filters and cached data
   */
  SharedMemory(long bytes) {
    this.bufferBytes = Math.min(bytes / 4, MAX_BUFFER_BYTES);
    this.cache = new LRUCache(bytes, 4, false, 0.5);
    // Charge the write buffers to the cache, so that one limit covers both.
    this.buffers = new WriteBufferManager(3 * bufferBytes, cache);
  }

  void opened() {
    databases.incrementAndGet();
  }

  void closed() {
    databases.decrementAndGet();
  }

  /**
   * Returns the current share of each database. The share changes only when the number of open
   * writable databases crosses a power of two.
   */
  Share share() {
    var parts = Integer.highestOneBit(2 * Math.max(1, databases.get()) - 1);
    return new Share(
        Math.max(MIN_BUFFER_BYTES, Math.min(bufferBytes, 2 * bufferBytes / parts)),
        Math.max(MIN_OPEN_FILES, MAX_OPEN_FILES / parts));
  }

  /**
   * Releases this object's references to the native memory. RocksDB frees the memory once the last
   * database that uses it has been closed.
   */
  @Override
  public void close() {
    buffers.close();
    cache.close();
  }
}
