package io.pekkoraft.internal.store.replica;

import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import java.util.function.BooleanSupplier;

/**
 * Removes deleted data from the database of one replica, where a deletion alone only hides it. It
 * covers the deletions up to its creation, and only the newest one of a replica may be used. Its
 * methods are listed in the order of their use.
 *
 * <p>If the database is replaced or removed meanwhile, its files are gone, and nothing is left to
 * do. If it fails, the methods throw a {@link StoreException}.
 */
public final class ReplicaErasure {
  private final Replica replica;
  private final LiveDatabase liveDatabase;
  private final long lastBatch;

  ReplicaErasure(Replica replica, LiveDatabase liveDatabase, long lastBatch) {
    this.replica = replica;
    this.liveDatabase = liveDatabase;
    this.lastBatch = lastBatch;
  }

  /**
   * Whether the {@link RetainedBatches} still has a write from before this erasure, which may hold
   * the deleted data too. Dropping it would leave a gap in the archive, so the erasure waits.
   */
  public boolean hasRetainedWrites() {
    return liveDatabase.inspect(this::hasRetainedWrites).orElse(false);
  }

  private boolean hasRetainedWrites(StorageEngine engine) {
    try (var handle = engine.handle()) {
      return RetainedBatches.hasWriteThrough(handle, lastBatch);
    }
  }

  /**
   * A test of whether the read handles that are open now have ended. A rewrite keeps what they see.
   */
  public BooleanSupplier whenHandlesEnd() {
    return liveDatabase.inspect(StorageEngine::whenHandlesEnd).orElse(() -> true);
  }

  /**
   * Rewrites all files, and returns a test of whether the former ones are gone. The checkpoints
   * that exist at that time still have them. Blocks for long.
   */
  public BooleanSupplier rewrite() {
    var areGone = liveDatabase.inspect(StorageEngine::rewrite).orElse(() -> true);
    return () -> liveDatabase.inspect(engine -> areGone.getAsBoolean()).orElse(true);
  }

  /** Durably records that the data has left all files of the node. */
  public void end() {
    replica.endErasure(liveDatabase);
  }
}
