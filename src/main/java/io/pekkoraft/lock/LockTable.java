package io.pekkoraft.lock;

import io.pekkoraft.CborSerializable;
import scala.collection.immutable.HashMap;

/**
 * The replicated state of the {@link LockMachine}, which contains all locks. This record is
 * immutable. It uses Scala's immutable map, which comes with Pekko, because that map shares
 * structure with its earlier versions, so changing one lock does not copy the other locks.
 *
 * <p>Do not rename this record, because snapshots store its class name.
 *
 * @param locks the locks that have a holder or a waiter, by name
 * @param restoredAt the log index of the latest restore that this table has taken into account, or
 *     {@link #UNUSED} before the first command. A restore is anything that {@code
 *     CommandContext.restoredAt()} reports, such as a restore from a backup or a recovery from a
 *     lost quorum
 * @param open true if locks may be granted. It is normally false for a while after a restore, until
 *     the locks that were granted before the restore have expired
 */
record LockTable(HashMap<String, LockState> locks, long restoredAt, boolean open)
    implements CborSerializable {
  private static final long UNUSED = -1;

  static final LockTable EMPTY = new LockTable(new HashMap<>(), UNUSED, true);

  /**
   * Returns the table that replaces this table after a restore at the given log index. The new
   * table is empty, and grants no lock until it is {@linkplain #reopened reopened}.
   *
   * <p>If this table has never been used, the new table grants locks immediately. Without this
   * special case, every new Raft group for locks would have to wait before its first grant. The
   * reason is that {@code CommandContext.restoredAt()} reports the creation of such a group as a
   * restore, because the group might replace a former group of the same name.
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
