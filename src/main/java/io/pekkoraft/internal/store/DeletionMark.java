package io.pekkoraft.internal.store;

/**
 * Says that a slice no longer has an event of a topic.
 *
 * @param topic the hash of a {@code Topic}
 * @param offset of the event
 */
public record DeletionMark(int slice, int topic, long offset) {
  /** For events that another store has deleted. Only a reader from the beginning misses them. */
  public static final long UNKNOWN_OFFSET = 1;
}
