package io.pekkoraft.internal.core.raft.wal;

/**
 * The location of a record in the write-ahead log of the embedded journal (the default storage for
 * the Raft logs of a node's peers). The {@link EventIndex} provides these locations. The
 * persistence id and the sequence number identify the record that is expected at this location, so
 * that a reader can verify that it has read the right record.
 *
 * @param segment the part of the write-ahead log, stored in one file, that contains the record
 * @param offset the offset of the record in the segment's file, in bytes
 * @param size the size of the record, in bytes
 */
record RecordLocation(
    String persistenceId, long sequenceNr, WalSegment segment, int offset, int size) {
  int endOffset() {
    return offset + size;
  }

  long position() {
    return segment.start() + offset;
  }
}
