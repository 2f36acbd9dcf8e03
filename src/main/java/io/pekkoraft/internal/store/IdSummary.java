package io.pekkoraft.internal.store;

/**
 * What is known of a persistence id without reading its payloads.
 *
 * @param highestSequenceNr 0 if the id has never had an event
 * @param revision of the durable state; 0 if the id has never had one
 * @param exists whether anything was written since the entity was last deleted as a whole
 */
public record IdSummary(
    String persistenceId, long highestSequenceNr, long revision, boolean exists) {}
