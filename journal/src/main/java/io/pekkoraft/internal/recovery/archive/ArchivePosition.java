package io.pekkoraft.internal.recovery.archive;

/**
 * A position in the sequence of writes in the archive (the continuous backup), such as the end of a
 * segment or the target of a restore. The offset alone would not identify a position. While nothing
 * is written, the offset stays the same, but the segment number and the time advance.
 *
 * @param segment the number of the segment (the uploaded object) that contains the position
 * @param offset an offset in the order of all writes to the event store. The writes with offsets up
 *     to and including this value precede the position
 * @param millis the time of the position in milliseconds since 1970, or 0 if the time is unknown
 */
record ArchivePosition(long segment, long offset, long millis) {
  static final ArchivePosition ORIGIN = new ArchivePosition(0, 0, 0);

  /**
   * Returns true if this position precedes {@code other}. Positions are compared by segment and
   * offset rather than by time, because a clock can be wrong.
   */
  boolean isBefore(ArchivePosition other) {
    return segment != other.segment ? segment < other.segment : offset < other.offset;
  }
}
