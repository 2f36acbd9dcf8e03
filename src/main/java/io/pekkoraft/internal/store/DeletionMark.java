package io.pekkoraft.internal.store;

/**
 * Says that a slice no longer has an event of a topic.
 *
 * @param topic the hash of a {@code Topic}
 * @param offset of the event
 * @param removedAt the offset at which the event's whole entity was removed, by {@code
 *     delete-entity} or {@code erase}; 0 if the event was deleted in another way
 */
public record DeletionMark(int slice, int topic, long offset, long removedAt) {
  /** For events that another store has deleted. Only a reader from the beginning misses them. */
  public static final long UNKNOWN_OFFSET = 1;

  public DeletionMark(int slice, int topic, long offset) {
    this(slice, topic, offset, 0);
  }
}
