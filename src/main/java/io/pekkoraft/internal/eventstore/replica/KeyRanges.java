package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import java.util.Collections;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/**
 * Hands out the key ranges of the storage engine, deletes them, and frees their disk space. A range
 * is a numbered key prefix, which holds the data of one replica or of one unfinished copy.
 *
 * <p>A crash may leave a range that is half filled or not yet deleted. It would be simple to delete
 * all ranges at the start that the {@link ReplicaCatalog} does not name, but a damaged catalog
 * would then destroy sound data. So a range that may be deleted says so itself, with the key {@link
 * #DISPOSABLE}. Invariant: each range with such data is either in the catalog, or has that key.
 *
 * <p>The caller of a method that changes something holds the monitor of the {@link Database}. The
 * methods for compactions run without it, because a compaction can take minutes.
 */
final class KeyRanges {
  /**
   * The first key of a range that no replica uses. Its value is empty if the range is being
   * deleted, and otherwise describes the {@link PartialCopy} in it.
   */
  static final byte[] DISPOSABLE = {};

  /** An empty range may seem this large, because the engine estimates sizes in whole blocks. */
  private static final long NEGLIGIBLE_BYTES = 1 << 20;

  private final Database database;
  private final ErasureMarks erasureMarks;
  private final SpaceReclaimer reclaimer;

  /** The highest range so far. It only grows, so no number is reused while the engine is open. */
  private int lastRange = StoredReplica.NONE.range();

  KeyRanges(Database database, ErasureMarks erasureMarks, SpaceReclaimer reclaimer) {
    this.database = database;
    this.erasureMarks = erasureMarks;
    this.reclaimer = reclaimer;
  }

  /**
   * Resumes the copies, deletions and compactions that were under way when the engine was last
   * open.
   *
   * @param found the ranges that have keys, except those of erasure marks and retained batches
   * @param cataloged the ranges that the catalog accounts for
   */
  void recover(
      StorageEngine engine, Set<Integer> found, Set<Integer> cataloged, PartialCopies copies) {
    lastRange = Collections.max(cataloged);
    for (var range : found) {
      lastRange = Math.max(lastRange, range);
      if (!cataloged.contains(range)) {
        var mark = engine.get(range, DISPOSABLE).orElseThrow(() -> orphaned(engine, range));
        if (mark.length > 0) {
          copies.load(engine, range, mark);
        } else {
          delete(engine, range, changes -> {});
        }
      }
    }
    reclaimer.opened(lastRange);
    IntStream.rangeClosed(1, lastRange).forEach(range -> compactAgainIfNotFreed(engine, range));
  }

  private static StorageEngine.Damaged orphaned(StorageEngine engine, int range) {
    return Database.markDamaged(
        engine, "the key range " + range + " has data, but the catalog names no replica for it");
  }

  /** Returns a new, empty range. */
  int allocate() {
    return ++lastRange;
  }

  /** About how many bytes of the disk a range takes. */
  long sizeOf(int range) {
    return database.call(engine -> engine.estimateSize(range));
  }

  /**
   * Records that the current write deletes a key. The engine only hides the old value, so the files
   * must be rewritten later, to free the space and to erase the data.
   */
  void noteDeletion(int range, byte[] key, Mutations batch, StorageEngine.Changes changes) {
    reclaimer.deletingIn(range);
    erasureMarks.mark(range, batch, changes);
    erasureMarks.backdate(range, batch, EarlierDeletion.ageIn(key), changes);
  }

  /**
   * Deletes the range of a replica or a copy in two writes: the first marks it as disposable, and
   * the second removes its keys. After a crash between the two, {@link #recover} deletes it.
   *
   * @param catalogChange is stored atomically with the mark
   */
  void delete(int range, Consumer<StorageEngine.Changes> catalogChange) {
    database.run(engine -> delete(engine, range, catalogChange));
  }

  private void delete(
      StorageEngine engine, int range, Consumer<StorageEngine.Changes> catalogChange) {
    engine.write(
        changes -> {
          catalogChange.accept(changes);
          // If an entity is deleted later, that does not reach its events in the files of this
          // range. So the whole range has to be erased from the files.
          erasureMarks.mark(range, Mutations.NONE, changes);
          if (range != StoredReplica.NONE.range()) {
            changes.put(range, DISPOSABLE, new byte[0]);
          }
        });
    clear(engine, range);
  }

  /** Removes all keys of a range. */
  void clear(StorageEngine engine, int range) {
    if (range != StoredReplica.NONE.range()) {
      engine.drop(range);
      compactSoon(range);
    }
    database.afterWrite();
  }

  /** Has the next {@link #compactDue} compact a range. */
  void compactSoon(int range) {
    reclaimer.dropped(range);
  }

  /** Frees the disk space of deleted data, in the ranges that the {@link SpaceReclaimer} picks. */
  void compactDue(LongSupplier nanoTime) {
    database.run(engine -> reclaimer.compactDue(due -> compact(engine, due), nanoTime));
  }

  private void compact(StorageEngine engine, Set<Integer> due) {
    engine.compact(due);
    due.forEach(range -> compactAgainIfNotFreed(engine, range));
  }

  /**
   * Schedules another compaction if a deleted range still takes space. That happens if a reader,
   * such as a backup, could still see the range during its compaction, or if a crash came first.
   */
  private void compactAgainIfNotFreed(StorageEngine engine, int range) {
    synchronized (database) {
      var isDeleted = 0 < range && range <= lastRange && !database.rangesInUse().contains(range);
      if (isDeleted && engine.estimateSize(range) > NEGLIGIBLE_BYTES) {
        reclaimer.notFreed(range);
      }
    }
  }
}
