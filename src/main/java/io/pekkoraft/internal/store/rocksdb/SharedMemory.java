package io.pekkoraft.internal.store.rocksdb;

import java.util.concurrent.atomic.AtomicInteger;
import org.rocksdb.Cache;
import org.rocksdb.LRUCache;
import org.rocksdb.WriteBufferManager;

/**
 * The block cache and the write buffers that all databases of a node share, so that its memory does
 * not grow with the number of its replicas. Thread-safe.
 *
 * <p>When the buffers are used up, RocksDB flushes only the database that is being written. Full
 * buffers of idle databases would therefore make a busy one write a tiny table for each batch. So
 * each database is limited to its {@link Share}, and all shares together stay below that limit.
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

  /** What one database may use. */
  record Share(long bufferBytes, int openFiles) {}

  /**
   * @param bytes the limit for write buffers, indexes, filters and cached data together
   */
  SharedMemory(long bytes) {
    this.bufferBytes = Math.min(bytes / 4, MAX_BUFFER_BYTES);
    this.cache = new LRUCache(bytes, 4, false, 0.5);
    // Charges the write buffers to the cache, so that one limit covers both.
    this.buffers = new WriteBufferManager(3 * bufferBytes, cache);
  }

  void opened() {
    databases.incrementAndGet();
  }

  void closed() {
    databases.decrementAndGet();
  }

  /** It changes only when the number of databases passes a power of two. */
  Share share() {
    var parts = Integer.highestOneBit(2 * Math.max(1, databases.get()) - 1);
    return new Share(
        Math.max(MIN_BUFFER_BYTES, Math.min(bufferBytes, 2 * bufferBytes / parts)),
        Math.max(MIN_OPEN_FILES, MAX_OPEN_FILES / parts));
  }

  /** RocksDB frees the memory when the last database that uses it is closed. */
  @Override
  public void close() {
    buffers.close();
    cache.close();
  }
}
