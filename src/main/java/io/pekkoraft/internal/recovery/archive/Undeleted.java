package io.pekkoraft.internal.recovery.archive;

/**
 * What was written back to the store for an entity that was undeleted from the archive.
 *
 * @param shift what was added to the sequence numbers
 */
public record Undeleted(int events, boolean snapshot, boolean state, long shift) {}
