package io.pekkoraft.internal.recovery.archive;

/**
 * A position in the sequence of archived writes, such as the end of a segment or of a restore. The
 * offset alone would not identify it: while nothing is written, segments and time advance, but the
 * offset does not.
 *
 * @param segment the number of the segment in which it lies
 * @param offset the writes up to this offset are before it
 * @param millis its time, in milliseconds since 1970; 0 if none is known
 */
record ArchivePosition(long segment, long offset, long millis) {
  static final ArchivePosition ORIGIN = new ArchivePosition(0, 0, 0);

  /** Compares by segment and offset, because times can be wrong. */
  boolean isBefore(ArchivePosition other) {
    return segment != other.segment ? segment < other.segment : offset < other.offset;
  }
}
