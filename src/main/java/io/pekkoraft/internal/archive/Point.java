package io.pekkoraft.internal.archive;

/**
 * A place in the archive.
 *
 * @param segment the number of its segment. While nothing is written, the offset stands still
 * @param millis the time at that place, since 1970
 */
record Point(long segment, long offset, long millis) {
  static final Point ORIGIN = new Point(0, 0, 0);

  /** Compares the places, not their times. */
  boolean isBefore(Point other) {
    return segment != other.segment ? segment < other.segment : offset < other.offset;
  }
}
