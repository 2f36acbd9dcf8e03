package io.pekkoraft.internal.store;

import java.util.List;

/**
 * A page of consecutive events of one persistence id, together with the entity's sequence numbers.
 * A replay reads a long history as a series of pages. An {@link EventRequest.Undelete} request also
 * uses a page, to carry the events that it restores.
 *
 * @param offsets the offset of each event, which is its position in the order of all writes to the
 *     event store. The list is empty in an {@code Undelete} request, because restored events
 *     receive new offsets
 * @param hasMore true if the requested range contains further events after this page. It is false
 *     if the request asked for 0 events
 * @param highestSequenceNr the highest sequence number that the persistence id has used. Deleting
 *     events does not lower it, but it can be reset for a deleted entity
 * @param deletedTo the sequence number up to which the events are deleted. It also reveals a
 *     deletion during a replay. For example, if the first page ends with event 100 and the second
 *     page has a {@code deletedTo} of 101 or more, events were deleted before they were read, and
 *     the replay is incomplete
 * @param erasedAt the sequence number of the last deletion of the whole entity, or 0. Such a
 *     deletion takes a sequence number of its own, as an event does. The entity's state was empty
 *     at this sequence number
 */
public record EventPage(
    List<EventRecord> events,
    List<Long> offsets,
    boolean hasMore,
    long highestSequenceNr,
    long deletedTo,
    long erasedAt) {

  /**
   * Returns the sequence number at which the next page starts. This page must contain at least one
   * event.
   */
  public long nextSequenceNr() {
    return events.get(events.size() - 1).sequenceNr() + 1;
  }
}
