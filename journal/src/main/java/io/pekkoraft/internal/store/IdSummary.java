package io.pekkoraft.internal.store;

/**
 * The facts about a persistence id that the store can report without reading any payloads.
 *
 * @param highestSequenceNr the highest sequence number that the id has used, or 0 if it has used
 *     none or its sequence numbers have been reset. The deletion of the whole entity uses one
 *     sequence number, as an event does
 * @param revision the revision of the durable state, or 0 if the id has no revision
 * @param exists true if data has been written for the id. The value becomes false when the whole
 *     entity is deleted, unless the deletion keeps the durable state. It also becomes false when a
 *     reset leaves the id with no sequence number, no revision and no snapshots
 */
public record IdSummary(
    String persistenceId, long highestSequenceNr, long revision, boolean exists) {}
