package io.pekkoraft.internal.journal;

import java.nio.ByteBuffer;

/**
 * A record of the log.
 *
 * @param sequenceNr the number of the event; for a deletion, that of the last deleted event
 * @param bytes the whole record in the format of {@link RecordFormat}
 */
record LogRecord(Kind kind, String persistenceId, long sequenceNr, ByteBuffer bytes) {
  /**
   * The kind of a record. Its ordinal is stored on disk, so the constants must not be reordered.
   */
  enum Kind {
    EVENT,

    /**
     * Marks the sequence number of a rejected event. The writer has used the number, and without
     * this marker a replay could not distinguish it from a lost event.
     */
    REJECTED,

    /** Deletes all events up to a sequence number. */
    DELETION
  }

  int size() {
    return bytes.remaining();
  }
}
