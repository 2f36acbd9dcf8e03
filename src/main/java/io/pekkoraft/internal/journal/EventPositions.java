package io.pekkoraft.internal.journal;

/**
 * The byte positions in the journal's log of consecutive events of one persistence id.
 *
 * @param first the first sequence number of the range. Every event of the range was written and not
 *     deleted, so a missing one has been lost
 * @param last the last sequence number of the range; less than {@code first} if the range is empty
 * @param start the sequence number of the event at {@code positions[0]}; greater than {@code first}
 *     if the first events are missing
 * @param positions the position of each event in the log, from {@code start} on; {@link #MISSING}
 *     for a missing event
 */
record EventPositions(long first, long last, long start, long[] positions) {
  static final long MISSING = 0;

  /** The position of an event; {@link #MISSING} if the log does not have it. */
  long positionOf(long sequenceNr) {
    return sequenceNr < start ? MISSING : positions[(int) (sequenceNr - start)];
  }

  /** The last sequence number of the run of missing events that begins at {@code from}. */
  long endOfGap(long from) {
    long end = Math.max(from, start - 1);
    while (end < last && positionOf(end + 1) == MISSING) {
      end++;
    }
    return end;
  }
}
