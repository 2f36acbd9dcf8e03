package io.pekkoraft.internal.store.replica;

import static io.pekkoraft.internal.store.rocksdb.StorageEngine.KeySpace.DATA;

import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import java.nio.file.Path;
import java.util.List;

/**
 * One open database of a replica: its record, its data and its {@link RetainedBatches}.
 *
 * <p>The engine runs without a write-ahead log, because the Raft log already is one. A crash
 * therefore loses some of the latest writes, and any write may turn out to be the last that
 * survives. So the data of a batch and the record go into one atomic write. Example: a replica was
 * flushed at batch 100, and had reached batch 120 at the crash. If the record then says 110, the
 * data is exactly that after batch 110, and the Raft log supplies 111 to 120 again.
 *
 * <p>Its owner orders the calls, and treats any exception like a crash. That is why the fields may
 * change before the write that stores the change. Only {@link #engine} is for any thread.
 */
final class ReplicaDatabase implements AutoCloseable {
  /** After releasing this much, the batches are compacted without waiting for new data. */
  private static final long LARGE_RELEASE_BYTES = 64 << 20;

  private final StorageEngine engine;
  private final RetainedBatches backlog;
  private final ErasureMark erasureMark;
  private StoredReplica record;
  private boolean hasNewDeletions;

  /** Whether it may hold deletions from before it was opened. */
  private boolean hasOldDeletions = true;

  private boolean hasLargeRelease;

  /** A batch, and the fence after it. */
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
   * Stores consecutive batches in one atomic write.
   *
   * @param isRetained whether they also go into the backlog
   */
  void append(List<Batch> batches, boolean isRetained) {
    if (batches.isEmpty()) {
      return;
    }
    engine.write(
        changes -> {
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

  /** Deletes the retained batches up to this one. */
  void release(long batch) {
    var before = backlog.bytes();
    backlog.release(engine, batch);
    hasLargeRelease |= before - backlog.bytes() > LARGE_RELEASE_BYTES;
  }

  /** Hands the data to another group, in whose history the retained batches have no place. */
  void reassign(GroupId group, Fence fence) {
    release(Long.MAX_VALUE);
    replace(record.at(group, fence));
  }

  void beginErasure() {
    erasureMark.beginErasure();
  }

  /** Leaves only the mark of the deletions since {@link #beginErasure}. */
  void endErasure() {
    erasureMark.endErasure();
    replace(record.withErasureMark(erasureMark.oldest()));
  }

  /** Whether a compaction of the data would free space. The caller must then run one. */
  boolean takeDeletions(boolean isUrgent) {
    var isDue = hasNewDeletions || isUrgent && hasOldDeletions;
    hasNewDeletions = false;
    hasOldDeletions &= !isDue;
    return isDue;
  }

  /** Like {@link #takeDeletions}, for the backlog. */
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
