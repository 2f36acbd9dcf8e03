package io.pekkoraft.tool.migration.cassandra;

import java.util.Map;

/**
 * The command-line options with which the operator resolves ambiguous data in a migration from
 * pekko-persistence-cassandra. The "tag view" is that plugin's table {@code tag_views}, which holds
 * a copy of each tagged event for queries.
 *
 * @param duplicates which events to keep if two writers (two actors that ran as the same entity)
 *     have persisted events concurrently
 * @param duplicatesById overrides {@code duplicates} for individual persistence ids
 * @param tagOnly what to do with events that exist only in the tag view
 * @param dropsUnprojected true if events that exist only in the tag view may be omitted even though
 *     a projection may not have processed them yet
 * @param allowsGaps true if an entity may be copied even though events that its recovery needs are
 *     missing
 */
public record CassandraDecisions(
    Duplicates duplicates,
    Map<String, Duplicates> duplicatesById,
    TagOnly tagOnly,
    boolean dropsUnprojected,
    boolean allowsGaps) {

  /**
   * Determines which events are kept if two writers have persisted events for the same entity
   * concurrently. {@code STOP} makes no choice, so events that need one prevent the migration.
   */
  public enum Duplicates {
    STOP,
    /** Keeps the earliest event for each sequence number. */
    FIRST,
    /** Keeps the latest event for each sequence number. */
    LAST,
    /**
     * Chooses as Pekko's replay filter does: once a new writer has appeared, further events of the
     * older writers are ignored.
     */
    REPLAY
  }

  /**
   * Determines what happens to an event that is in the tag view but not in the journal table,
   * usually because the event was deleted. With {@code STOP}, such an event prevents the migration.
   * With {@code DROP}, the event is omitted.
   */
  public enum TagOnly {
    STOP,
    DROP,
    /**
     * Restores a deleted event if its entity has a snapshot that covers all deleted events, so that
     * the event is not replayed during recovery. Otherwise the event is omitted.
     */
    RESTORE
  }
}
