package io.pekkoraft.internal.journal;

/**
 * The positions in the log of a range of events of one persistence id.
 *
 * @param first the sequence number of the first event that must exist
 * @param last the sequence number of the last event that must exist; less than {@code first} if
 *     there is none
 * @param start the sequence number of the event at {@code positions[0]}
 * @param positions the position of each event in the log, from {@code start} on; {@link #MISSING}
 *     for a missing event
 */
record EventPositions(long first, long last, long start, long[] positions) {
  static final long MISSING = 0;

  /** The position of an event; {@link #MISSING} if the log does not have it. */
  long of(long sequenceNr) {
    return sequenceNr < start ? MISSING : positions[(int) (sequenceNr - start)];
  }

  /** The last event of the gap that begins with the missing event {@code from}. */
  long endOfGap(long from) {
    long end = Math.max(from, start - 1);
    while (end < last && of(end + 1) == MISSING) {
      end++;
    }
    return end;
  }
}
