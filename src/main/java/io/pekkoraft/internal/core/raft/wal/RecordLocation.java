package io.pekkoraft.internal.core.raft.wal;

/**
 * The place of a record in the journal's log, and the record that is expected there.
 *
 * @param offset where the record begins in the segment's file, in bytes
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
