package io.pekkoraft.internal.core.raft.wal;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.Checksum;

/**
 * A record in the write-ahead log of the {@link EmbeddedJournal}: an event, a marker for a rejected
 * event, or a deletion record, which marks earlier events as deleted. See {@link Kind}.
 *
 * @param sequenceNr the sequence number of the event. For a deletion record, it is the sequence
 *     number of the last deleted event
 * @param parts the encoded record, in the format that {@link RecordFormat} defines. A new record
 *     has several parts if it shares bytes with its event. Readers must not move the buffers'
 *     positions
 */
record LogRecord(Kind kind, String persistenceId, long sequenceNr, List<ByteBuffer> parts) {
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
    int size = 0;
    for (ByteBuffer part : parts) {
      size += part.remaining();
    }
    return size;
  }

  /** Returns the whole encoded record, which is a copy if the record has several parts. */
  ByteBuffer bytes() {
    if (parts.size() == 1) {
      return parts.getFirst();
    }
    ByteBuffer whole = ByteBuffer.allocate(size());
    parts.forEach(part -> whole.put(part.duplicate()));
    return whole.flip();
  }

  /** Adds the whole encoded record to a checksum. */
  void addTo(Checksum checksum) {
    for (ByteBuffer part : parts) {
      checksum.update(part.duplicate());
    }
  }
}
