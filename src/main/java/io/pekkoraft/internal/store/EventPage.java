package io.pekkoraft.internal.store;

import java.util.List;

/**
 * Consecutive events of one persistence id.
 *
 * @param offsets of each event; none in a page whose events are yet to be stored
 * @param hasMore whether the requested range has further events
 * @param highestSequenceNr the highest number that the id has used; it survives deletions
 * @param deletedTo the events up to this number are deleted. If it reaches the start of a page
 *     other than the first, a deletion has overtaken the replay, which is then incomplete
 * @param erasedAt the number that the last deletion of the whole entity has used up, or 0. The
 *     state was empty at this number
 */
public record EventPage(
    List<EventRecord> events,
    List<Long> offsets,
    boolean hasMore,
    long highestSequenceNr,
    long deletedTo,
    long erasedAt) {

  /** Where the next page begins. Only for a page that has events. */
  public long nextSequenceNr() {
    return events.get(events.size() - 1).sequenceNr() + 1;
  }
}
