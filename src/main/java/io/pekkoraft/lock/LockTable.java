package io.pekkoraft.lock;

import io.pekkoraft.CborSerializable;
import scala.collection.immutable.HashMap;

/**
 * The replicated state of all locks. Immutable. Scala's map, which comes with Pekko, shares its
 * structure with its earlier versions, so a change does not copy the other locks. Snapshots store
 * the name of this record: don't rename it.
 *
 * @param locks the locks that have claims, by name
 * @param restoredAt the index of the latest restore that this table has taken into account, or
 *     {@link #UNUSED} before the first command
 * @param open whether locks may be granted
 */
record LockTable(HashMap<String, LockState> locks, long restoredAt, boolean open)
    implements CborSerializable {
  private static final long UNUSED = -1;

  static final LockTable EMPTY = new LockTable(new HashMap<>(), UNUSED, true);

  /**
   * A table without claims, which grants no lock yet. A new group on a cluster also counts as
   * restored, so an unused table stays open.
   */
  LockTable afterRestore(long index) {
    return new LockTable(EMPTY.locks, index, restoredAt == UNUSED);
  }

  LockState lock(String name) {
    return locks.getOrElse(name, () -> LockState.FREE);
  }

  LockTable with(String name, LockState lock) {
    var changed = lock.claims().isEmpty() ? locks.removed(name) : locks.updated(name, lock);
    return new LockTable(changed, restoredAt, open);
  }

  LockTable reopened() {
    return new LockTable(locks, restoredAt, true);
  }
}
