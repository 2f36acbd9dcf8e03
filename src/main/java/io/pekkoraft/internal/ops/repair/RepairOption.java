package io.pekkoraft.internal.ops.repair;

/**
 * Changes what a {@link CleanupScope} or the replacement of an event does. An option that does not
 * concern an operation has no effect.
 */
public enum RepairOption {
  /** Makes a change despite its {@linkplain RepairReport.Change#risks risks}. */
  FORCE,
  /** Selects only the ids that have no event, snapshot or durable state left. */
  ONLY_EMPTY,
  /**
   * Deletes entities by prefix although Cluster Sharding runs their type, or one of them was
   * written within the last hour.
   */
  IN_USE,
  /**
   * Also removes the numbers of deleted entities. If an id is used again, an actor or a projection
   * can then take the new history for the old one.
   */
  RESET_NUMBERS,
  /** Keeps the snapshots that include a replaced event. */
  KEEP_SNAPSHOTS
}
