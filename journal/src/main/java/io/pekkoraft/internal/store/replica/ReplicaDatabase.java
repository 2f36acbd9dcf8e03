package io.pekkoraft.internal.store.replica;

import static io.pekkoraft.internal.store.rocksdb.StorageEngine.KeySpace.DATA;

import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import java.nio.file.Path;
import java.util.List;

/**
 * One open database of a replica. The database contains the replica's key-value data, its {@link
 * RetainedBatches} (recent batches that are kept for backups and for copies to other nodes), and
 * its <em>record</em> ({@link StoredReplica}), which identifies the last stored batch. A batch is a
 * numbered, atomic set of puts and deletes from the Raft log.
 *
 * <p>The storage engine runs without a write-ahead log, because the Raft log already serves that
 * purpose. A crash can therefore lose some of the latest writes, and any write may turn out to be
 * the last write that survives. For this reason, the data of a batch and the updated record are
 * stored in one atomic write. For example, suppose that a replica was flushed at batch 100 and
 * crashed at batch 120. If the record shows batch 110 after the restart, the data is exactly the
 * state after batch 110, and batches 111 to 120 are replayed from the Raft log.
 *
 * <p>The owner of this object must serialize its calls, except to {@link #engine}, which any thread
 * may use. After an exception, the owner must discard this object and reopen the database, because
 * the fields may already reflect a write that has failed.
 */
final class ReplicaDatabase implements AutoCloseable {
  /**
   * If more than this many bytes of retained batches are deleted at once, their key space is
   * compacted explicitly, instead of waiting for new writes to trigger a compaction.
   */
  private static final long LARGE_RELEASE_BYTES = 64 << 20;

  private final StorageEngine engine;
  private final RetainedBatches backlog;
  private final ErasureMark erasureMark;
  private StoredReplica record;
  private boolean hasNewDeletions;

  /** True if the database may still hold keys that were deleted before it was opened. */
  private boolean hasOldDeletions = true;

  private boolean hasLargeRelease;

  /**
   * A batch to store, together with the id of its group and the group's {@link Fence} after the
   * batch. The fence is the state of the group's Raft state machine, and includes the number of the
   * batch.
   */
  record Batch(GroupId group, Fence fence, Mutations mutations) {}

  ReplicaDatabase(StoreFiles files, Path directory, SystemClock clock) {
    this.engine = files.open(directory);
    try {
      this.record = StoredReplica.of(engine);
      this.backlog = new RetainedBatches(engine);
      this.erasureMark = new ErasureMark(record.erasureMark(), clock);
    } catch (RuntimeException e) {
      engine.close();
      throw e;
    }
  }

  StorageEngine engine() {
    return engine;
  }

  StoredReplica record() {
    return record;
  }

  RetainedBatches backlog() {
    return backlog;
  }

  /**
   * Stores consecutive batches and the updated replica record in one atomic write.
   *
   * @param isRetained true if the batches are also added to the {@link RetainedBatches}
   */
  void append(List<Batch> batches, boolean isRetained) {
    if (batches.isEmpty()) {
      return;
    }
    engine.write(changes -> {
      for (var batch : batches) {
        addData(batch.mutations(), changes);
        if (isRetained) {
          backlog.add(batch.fence(), batch.mutations(), changes);
        }
      }
      var last = batches.get(batches.size() - 1);
      record = record.at(last.group(), last.fence()).withErasureMark(erasureMark.oldest());
      record.addTo(changes);
    });
  }

  private void addData(Mutations batch, StorageEngine.Changes changes) {
    batch.forEach(
        (key, value) -> changes.put(DATA, key, value),
        key -> {
          changes.delete(DATA, key);
          erasureMark.deleting(key, batch);
          hasNewDeletions = true;
        });
  }

  void replace(StoredReplica newRecord) {
    record = newRecord;
    engine.write(record::addTo);
  }

  /** Deletes the retained batches up to and including {@code batch}. */
  void release(long batch) {
    var before = backlog.bytes();
    backlog.release(engine, batch);
    hasLargeRelease |= before - backlog.bytes() > LARGE_RELEASE_BYTES;
  }

  /**
   * Assigns the data to the new Raft group that an operator bootstraps from this replica after a
   * loss of quorum. All retained batches are deleted, because they are not part of the new group's
   * history.
   */
  void reassign(GroupId group, Fence fence) {
    release(Long.MAX_VALUE);
    replace(record.at(group, fence));
  }

  void beginErasure() {
    erasureMark.beginErasure();
  }

  /**
   * Records that an erasure (a rewrite of the files without the deleted data) has completed, and
   * stores the new {@link ErasureMark}. The mark is the time of the oldest deletion whose data may
   * still be in the files. The new mark covers only the deletions since {@link #beginErasure}, and
   * is empty if there has been no such deletion.
   */
  void endErasure() {
    erasureMark.endErasure();
    replace(record.withErasureMark(erasureMark.oldest()));
  }

  /**
   * Returns true if compacting the data may free the space of deleted keys, and resets that state.
   * If the result is true, the caller must run the compaction.
   *
   * @param isUrgent true to also count deletions that may have been made before the database was
   *     opened
   */
  boolean takeDeletions(boolean isUrgent) {
    var isDue = hasNewDeletions || isUrgent && hasOldDeletions;
    hasNewDeletions = false;
    hasOldDeletions &= !isDue;
    return isDue;
  }

  /**
   * Returns true if so many retained batches have been deleted at once that their key space should
   * be compacted, and resets that state. If the result is true, the caller must run the compaction.
   */
  boolean takeLargeRelease() {
    var isDue = hasLargeRelease;
    hasLargeRelease = false;
    return isDue;
  }

  @Override
  public void close() {
    engine.close();
  }
}
