package io.pekkoraft.internal.store;

/**
 * The facts about a persistence id that the store can report without reading any payloads.
 *
 * @param highestSequenceNr the highest sequence number of the id, or 0 if the id has never had an
 *     event
 * @param revision the revision of the durable state, or 0 if the id has never had a durable state
 * @param exists true if anything has been written since the entity was last deleted as a whole
 */
public record IdSummary(
    String persistenceId, long highestSequenceNr, long revision, boolean exists) {}
