package io.pekkoraft.internal.core.raft.wal;

import java.nio.ByteBuffer;

/**
 * A record in the journal's log: an event, the marker for a rejected event, or a deletion.
 *
 * @param sequenceNr the sequence number of the event; for a deletion, that of the last deleted
 *     event
 * @param bytes the whole record in the format of {@link RecordFormat}
 */
record LogRecord(Kind kind, String persistenceId, long sequenceNr, ByteBuffer bytes) {
  /**
   * The kind of a record. Its ordinal is stored on disk, so the constants must not be reordered.
   */
  enum Kind {
    EVENT,

    /**
     * Takes the place of an event that was rejected because it could not be serialized. The
     * persistent actor has already used the sequence number, so without this marker a replay would
     * report the event as lost.
     */
    REJECTED,

    /** Deletes all events up to a sequence number. */
    DELETION
  }

  int size() {
    return bytes.remaining();
  }
}
