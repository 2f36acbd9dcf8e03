package io.pekkoraft.internal.core.raft.wal;

import java.nio.ByteBuffer;

/**
 * A record in the write-ahead log of the {@link EmbeddedJournal}: an event, a marker for a rejected
 * event, or a deletion record, which marks earlier events as deleted. See {@link Kind}.
 *
 * @param sequenceNr the sequence number of the event. For a deletion record, it is the sequence
 *     number of the last deleted event
 * @param bytes the whole encoded record, in the format that {@link RecordFormat} defines
 */
record LogRecord(Kind kind, String persistenceId, long sequenceNr, ByteBuffer bytes) {
  /**
   * The kind of a record. Its ordinal is stored on disk, so the constants must not be reordered.
   */
  enum Kind {
    EVENT,

    /**
     * A marker that is stored instead of an event that the journal rejected, for example because
     * this event or another event of the same atomic write could not be serialized. The persistent
     * actor has already used the event's sequence number, so without this marker a replay would
     * report the event as lost.
     */
    REJECTED,

    /**
     * Deletes all events of the persistence id up to and including the record's sequence number.
     */
    DELETION
  }

  int size() {
    return bytes.remaining();
  }
}
