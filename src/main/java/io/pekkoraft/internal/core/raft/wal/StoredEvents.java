package io.pekkoraft.internal.core.raft.wal;

/** The sequence numbers of a persistence id's events that are on disk and not deleted. */
public record StoredEvents(long first, long last) {}
