package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.internal.common.util.Waiter;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The store's part of an erasure, for the deletions up to its creation. Only the newest one of a
 * store may be used. The methods block.
 */
public final class StoreErasure {
  private final Database database;
  private final ErasureMarks marks;
  private final Set<Integer> ranges;
  private final Predicate<StorageEngine> isArchived;

  StoreErasure(Database database, ErasureMarks marks, Backlog backlog) {
    this.database = database;
    this.marks = marks;
    this.ranges = marks.begin();
    this.isArchived = backlog.releaseOfKeptWrites();
    ranges.add(Backlog.RANGE);
  }

  /** Dropping the backlog instead of waiting would leave a gap in what can be restored. */
  public void rewrite(Waiter waiter) {
    waiter.until("the archive to catch up", () -> database.call(isArchived::test));
    database.maintain(store -> store.eraseDeleted(ranges, waiter));
  }

  /** Durably records that the data has left all files of the node. */
  public void end() {
    database.write(marks::end);
    database.flush();
  }
}
