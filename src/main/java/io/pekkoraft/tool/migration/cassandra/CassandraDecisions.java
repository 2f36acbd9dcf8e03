package io.pekkoraft.tool.migration.cassandra;

import java.util.Map;

/**
 * What the operator has decided where Cassandra has no single history.
 *
 * @param duplicatesById replaces {@code duplicates} for single persistence ids
 */
public record CassandraDecisions(
    Duplicates duplicates,
    Map<String, Duplicates> duplicatesById,
    TagOnly tagOnly,
    boolean dropsUnprojected,
    boolean allowsGaps) {

  /** Which events stay of two writers that have overlapped. */
  public enum Duplicates {
    STOP,
    /** Of each number, the earliest event. */
    FIRST,
    /** Of each number, the latest event. */
    LAST,
    /** As Pekko's replay filter: once a new writer has appeared, the older ones are ignored. */
    REPLAY
  }

  /** What becomes of an event that the tag view has, but not the journal. */
  public enum TagOnly {
    STOP,
    DROP,
    /** Keeps it if a snapshot keeps it out of its entity's recovery, and otherwise drops it. */
    RESTORE
  }
}
