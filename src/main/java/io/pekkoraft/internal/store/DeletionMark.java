package io.pekkoraft.internal.store;

/**
 * A deletion marker, which records that an event has been removed from a slice. A projection that
 * had not yet reached the event's offset uses the marker to detect that it has missed an event. An
 * offset is the position of a write in the order of all writes to the event store.
 *
 * @param topic the hash of the {@code FeedTopic} that identifies the affected queries, such as the
 *     queries for one tag or one entity type
 * @param offset the offset of the deleted event
 * @param removedAt the offset at which the event's whole entity was removed by {@code
 *     delete-entity} or {@code erase}, or 0 if the event was deleted in another way
 */
public record DeletionMark(int slice, int topic, long offset, long removedAt) {
  /**
   * The offset that is recorded if the real offset of the deleted events is unknown, because
   * another store deleted them before a migration. It is the lowest possible offset, so only a
   * projection that reads from the beginning counts as having missed these events.
   */
  public static final long UNKNOWN_OFFSET = 1;

  public DeletionMark(int slice, int topic, long offset) {
    this(slice, topic, offset, 0);
  }
}
