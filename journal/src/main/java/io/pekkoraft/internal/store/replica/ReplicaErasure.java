package io.pekkoraft.internal.store.replica;

import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import java.util.function.BooleanSupplier;

/**
 * Removes deleted data from the database files of one replica. Deleting a key only hides its value,
 * so the files must be rewritten before the bytes are gone.
 *
 * <p>An instance covers the deletions that were made before {@link Replica#beginErasure} created
 * it. Once a newer instance has been created for the same replica, this one must no longer be used.
 * The methods are declared in the order in which they must be called.
 *
 * <p>If the database is replaced or removed in the meantime, its files are gone, and the methods
 * have nothing left to do. If the database fails, the methods throw a {@link StoreException}.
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
   * Returns true if the {@link RetainedBatches} still contain a write from before this erasure
   * started. These are the recent batches of puts and deletes, which the replica keeps for readers
   * that need every change, such as the archive (the continuous backup).
   *
   * <p>A retained write may contain the data that has since been deleted. The erasure cannot simply
   * drop the write, because that could leave a gap in the archive. It therefore waits until this
   * method returns false.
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
   * Returns a condition that becomes true when all read handles (point-in-time views of the
   * database) that are open now have been closed. The erasure must wait for this condition, because
   * a rewrite keeps all data that an open handle can see.
   */
  public BooleanSupplier whenHandlesEnd() {
    return liveDatabase.inspect(StorageEngine::whenHandlesEnd).orElse(() -> true);
  }

  /**
   * Rewrites all files of the database, and returns a condition that becomes true when the old
   * files have been deleted from the database's directory. Existing {@link Checkpoint}s, which are
   * hard-linked copies of the database, still contain the old files. This method blocks for a long
   * time.
   */
  public BooleanSupplier rewrite() {
    var areGone = liveDatabase.inspect(StorageEngine::rewrite).orElse(() -> true);
    return () -> liveDatabase.inspect(engine -> areGone.getAsBoolean()).orElse(true);
  }

  /**
   * Durably records that this erasure is complete. Call this method only after the deleted data has
   * been removed from all files of the node.
   */
  public void end() {
    replica.endErasure(liveDatabase);
  }
}
