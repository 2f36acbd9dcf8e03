package io.pekkoraft.internal.store.replica;

import io.pekkoraft.internal.store.rocksdb.LocalFiles;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Reads the memory usage of RocksDB's cache on a running node, so that a test can distinguish the
 * growth of the cache from a memory leak.
 */
public final class StoreCache {
  private StoreCache() {}

  /** Includes the write buffers, which are charged to the cache. The store must stay open. */
  public static long usedBytes(ActorSystem<?> system) {
    return ((LocalFiles) NodeStore.get(system).files()).usedMemory();
  }
}
