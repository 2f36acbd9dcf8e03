package io.pekkoraft.internal.store;

/**
 * The facts about a persistence id that the store can report without reading any payloads.
 *
 * @param highestSequenceNr the highest sequence number that the id has used, or 0 if it has used
 *     none or an operator has reset its sequence numbers. The deletion of the whole entity uses one
 *     sequence number, as an event does
 * @param revision the revision of the durable state, or 0 if the id has no revision
 * @param exists true if data has been written for the id, and the entity has not been deleted as a
 *     whole since then. It stays true if such a deletion keeps the durable state. It also becomes
 *     false if a reset leaves the id without a sequence number, a revision and snapshots
 */
public record IdSummary(
    String persistenceId, long highestSequenceNr, long revision, boolean exists) {}
