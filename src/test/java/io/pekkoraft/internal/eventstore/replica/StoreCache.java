package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.internal.eventstore.rocksdb.LocalFiles;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.typed.ActorSystem;

/** Looks into RocksDB's cache on a running node, so that a test can tell its growth from a leak. */
public final class StoreCache {
  private StoreCache() {}

  /** Includes the write buffers, which are charged to the cache. The store must stay open. */
  public static long usedBytes(ActorSystem<?> system) {
    return ((LocalFiles) NodeStore.get(system).files()).usedMemory();
  }

  /** Reads all keys of the node's replicas through the cache. */
  public static CompletableFuture<Void> fill(ActorSystem<?> system) {
    return CompletableFuture.allOf(
        NodeStore.get(system).replicas().stream()
            .map(replica -> replica.read(0, StoreCache::readAll).toCompletableFuture())
            .toArray(CompletableFuture[]::new));
  }

  private static Void readAll(ReadHandle handle) {
    // Only a scan with an upper bound fills the cache.
    handle.scan(new byte[0], new byte[] {(byte) 0xff}, (key, value) -> true);
    return null;
  }
}
