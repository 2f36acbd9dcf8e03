package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.internal.common.util.Waiter;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Removes deleted data from the files of the storage engine, where a deletion alone only hides it.
 * It covers the deletions up to its creation. Only the newest one of a store may be used. The
 * methods block.
 */
public final class StoreErasure {
  private final Database database;
  private final ErasureMarks marks;
  private final Set<Integer> ranges;
  private final Predicate<StorageEngine> isArchived;
  private final Predicate<StorageEngine> isCopied;

  StoreErasure(Database database, ErasureMarks marks, Backlog backlog, Backlog forCopies) {
    this.database = database;
    this.marks = marks;
    this.ranges = marks.begin();
    this.isArchived = backlog.releaseOfKeptWrites();
    this.isCopied = forCopies.releaseOfKeptWrites();
    ranges.addAll(Set.of(backlog.range(), forCopies.range()));
  }

  /**
   * Rewrites the files. The {@linkplain BatchRetention retained batches} may hold the deleted data
   * too, so it first waits for their release. Dropping them instead would leave a gap in the
   * archive.
   */
  public void rewrite(Waiter waiter) {
    waiter.until("the archive to catch up", () -> database.call(isArchived::test));
    waiter.until("a copy to another node to go on", () -> database.call(isCopied::test));
    database.runMaintenance(store -> database.scrubPosition().rewrite());
    database.runMaintenance(store -> store.eraseDeleted(ranges, waiter));
  }

  /** Durably records that the data has left all files of the node. */
  public void end() {
    database.write(marks::end);
    database.flush();
  }
}
