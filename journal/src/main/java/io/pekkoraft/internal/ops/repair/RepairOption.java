package io.pekkoraft.internal.ops.repair;

import io.pekkoraft.internal.core.common.values.WrittenAsWord;

/**
 * An option for a deletion that is described by a {@link CleanupScope}, or for the replacement of
 * an event. An option that does not apply to an operation is ignored.
 */
public enum RepairOption implements WrittenAsWord {
  /**
   * Makes a change even if it has {@linkplain RepairReport.Change#risks risks}, such as leaving an
   * entity unable to recover.
   */
  FORCE,
  /** Selects only the persistence ids that have no events, snapshots or durable state left. */
  ONLY_EMPTY,
  /**
   * Allows deleting entities by prefix even if they appear to be in use, that is, if Cluster
   * Sharding runs their entity type or if any of the entities was written within the last hour.
   */
  IN_USE,
  /**
   * Also removes the sequence numbers and revisions of deleted entities, which the store otherwise
   * keeps. If such a persistence id is used again, its numbering restarts, so an actor or a
   * projection can mistake the new history for the old history.
   */
  RESET_NUMBERS,
  /**
   * Keeps the snapshots whose state includes a replaced event. By default, replacing an event
   * deletes these snapshots.
   */
  KEEP_SNAPSHOTS
}
