package io.pekkoraft.internal.store;

/**
 * Records that deleted events of a slice have been physically removed from the database. A
 * projection that has not reached {@code offset} uses the mark to detect that it can no longer read
 * all its events. An offset is the position of a write in the order of all writes to the event
 * store.
 *
 * <p>Some operations, such as the operator commands {@code delete-entity} and {@code erase}, delete
 * a whole entity in such a way that projections which start later do not need its events (see
 * {@link EventRequest.DeleteEntity#isRemoval}). The mark for such events also has the offset of the
 * deletion, {@code removedAt}. A projection that started from scratch after the deletion normally
 * ignores the mark. A projection that continues the work of an earlier projection cannot ignore the
 * mark, because some events of the entity may already have been processed.
 *
 * @param topic the hash of the {@code FeedTopic} that identifies the affected queries, such as the
 *     queries for one tag or one entity type. A summarizing mark has a value derived from that hash
 * @param offset the highest offset among the events for which this mark stands
 * @param removedAt the offset of the write with which such an operation deleted the whole entity,
 *     or 0 if the events were deleted in another way. It is also 0 in a mark that summarizes the
 *     marks of such operations (see {@code RemovalMarks})
 */
public record DeletionMark(int slice, int topic, long offset, long removedAt) {
  /**
   * The offset that is recorded if the real offset of the deleted events is unknown, for example
   * because they were deleted in another journal before its data was copied to the event store. It
   * is the lowest possible offset, so only a projection that reads from the beginning counts as
   * having missed these events.
   */
  public static final long UNKNOWN_OFFSET = 1;

  public DeletionMark(int slice, int topic, long offset) {
    this(slice, topic, offset, 0);
  }
}
