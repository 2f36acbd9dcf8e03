package io.pekkoraft.internal.core.raft.wal;

/**
 * The range of sequence numbers of a persistence id's events that the {@link EmbeddedJournal} has
 * on disk and has not deleted.
 *
 * @param first the sequence number of the first event that has not been deleted
 * @param last the sequence number of the last event (inclusive)
 */
public record StoredEvents(long first, long last) {}
