package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.internal.eventstore.rocksdb.RocksEngine;
import org.apache.pekko.actor.typed.ActorSystem;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Looks into RocksDB's cache on a running node, so that a test can tell its growth from a leak. */
public final class StoreCache {
  private StoreCache() {}

  /** Includes the write buffers, which are charged to the cache. The store must stay open. */
  public static long usedBytes(ActorSystem<?> system) {
    try {
      var getDatabase = NodeStore.class.getDeclaredMethod("database");
      getDatabase.setAccessible(true);
      var database = (Database) getDatabase.invoke(NodeStore.get(system));
      var dbField = RocksEngine.class.getDeclaredField("db");
      dbField.setAccessible(true);
      var db = (RocksDB) dbField.get(database.call(engine -> engine));
      return db.getLongProperty("rocksdb.block-cache-usage");
    } catch (ReflectiveOperationException | RocksDBException e) {
      throw new IllegalStateException(e);
    }
  }
}
