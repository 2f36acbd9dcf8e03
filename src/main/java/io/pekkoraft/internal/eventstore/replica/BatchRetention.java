package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import io.pekkoraft.internal.raft.persistence.DiskState;
import io.pekkoraft.internal.raft.rules.snapshot.CopyCursor;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Keeps batches after they are applied, for as long as they are needed elsewhere. The data of a
 * replica shows only its latest state, and the Raft log is soon compacted. But two kinds of readers
 * need each change, so each kind has a key range with the batches that it has yet to read:
 *
 * <ul>
 *   <li>The archive uploads the batches for point-in-time recovery.
 *   <li>A copy of a replica reads the keys in order while writes go on, and then needs the changes
 *       to the keys that it has passed.
 * </ul>
 *
 * <p>The monitor of the {@link Database} guards both. {@link #keepForCopies} and the methods that
 * release batches take it themselves; the caller of any other method holds it.
 */
final class BatchRetention {
  /** After releasing this much, the range is compacted without waiting for new data. */
  private static final long LARGE_RELEASE_BYTES = 64 << 20;

  private final Database database;
  private final KeyRanges ranges;
  private final Backlog forArchive;
  private final CopyBacklog forCopies;

  BatchRetention(Database database, KeyRanges ranges, Backlog forArchive, LongSupplier spareBytes) {
    this.database = database;
    this.ranges = ranges;
    this.forArchive = forArchive;
    this.forCopies = new CopyBacklog(spareBytes);
  }

  Backlog forArchive() {
    return forArchive;
  }

  Backlog forCopies() {
    return forCopies.batches();
  }

  /** Loads a range if it is one of the two with retained batches, and returns whether it is. */
  boolean load(StorageEngine engine, int range) {
    if (range == CopyBacklog.RANGE) {
      forCopies.load(engine);
    } else if (range == Backlog.RANGE) {
      forArchive.load(engine);
    } else {
      return false;
    }
    return true;
  }

  /** Retains a batch where it is needed, in the write that applies it. */
  void add(BatchQueue.Queued batch, StorageEngine.Changes changes) {
    forArchive.add(batch, changes);
    forCopies.add(batch, changes);
  }

  /** Gives up the batches of a reader that is so far behind that they could fill the disk. */
  void dropIfTooLarge(StorageEngine engine) {
    if (forArchive.clearIfTooLarge()) {
      ranges.clear(engine, Backlog.RANGE);
    }
    if (forCopies.clearIfTooLarge()) {
      ranges.clear(engine, CopyBacklog.RANGE);
    }
  }

  // What the copies need.

  /**
   * Retains the batches of a group after the batch {@code after} for copies to other nodes, and
   * releases the earlier ones. See {@link DiskState#keepChanges}.
   */
  void keepForCopies(long group, long after) {
    if (recordNeed(group, after)) {
      // Otherwise a crash could lose the record, and the node would not retain the batches that it
      // replays from the Raft log.
      database.flush();
    }
    releaseCopied();
  }

  /** Returns whether the retention for the group's copies has just begun. */
  private boolean recordNeed(long group, long after) {
    synchronized (database) {
      var holder = new CopyBacklog.Holder(group);
      boolean wasKeeping = database.call(engine -> forCopies.isKeeping(holder));
      if (after == CopyCursor.KEEP_NONE) {
        if (wasKeeping) {
          database.write(changes -> forCopies.end(holder, changes));
        }
        return false;
      }
      if (!wasKeeping) {
        database.write(changes -> forCopies.begin(holder, changes));
      }
      forCopies.keep(holder, after);
      return !wasKeeping;
    }
  }

  /** Stops retaining batches for the copies of a replica that is being deleted. */
  void endAllCopies(GroupId group, StorageEngine.Changes changes) {
    forCopies.endAll(group.value(), changes);
  }

  /** Stops retaining batches for the copies that have passed their {@link CopyTimeout}. */
  void endIdleCopies(long nowNanos) {
    for (var holder : forCopies.expired(nowNanos)) {
      database.write(changes -> forCopies.end(holder, changes));
    }
  }

  // Releasing.

  /** Deletes the batches that no copy needs any more. */
  void releaseCopied() {
    release(forCopies.batches(), forCopies::unneeded);
  }

  /**
   * Deletes the batches that the archive has. A group that the archive does not name loses all its
   * batches, unless it has a replica here: it may then be new, and not yet known to the archive.
   *
   * @param archived the last archived batch, by group id
   */
  void releaseArchived(Map<Long, Long> archived) {
    release(
        forArchive,
        () -> {
          var lastUnneeded = new TreeMap<>(archived);
          database.catalog().groups().forEach(group -> lastUnneeded.putIfAbsent(group.value(), 0L));
          return lastUnneeded;
        });
  }

  /** Deletes in small steps and frees the monitor between them, so that other writes go on. */
  private void release(Backlog from, Supplier<Map<Long, Long>> lastUnneeded) {
    var totalBytes = 0L;
    long bytes;
    do {
      synchronized (database) {
        bytes = database.call(engine -> from.releaseSome(engine, lastUnneeded.get()));
      }
      totalBytes += bytes;
    } while (bytes > 0);
    if (totalBytes > LARGE_RELEASE_BYTES) {
      ranges.compactSoon(from.range());
    }
  }
}
