package io.pekkoraft.tool.migration.jdbc;

import java.util.Arrays;
import java.util.stream.LongStream;

/**
 * Translates the offsets of the event store into those of the tables, and keeps their order.
 *
 * <p>They can't be copied: pekko-persistence-jdbc takes each unused number for an open transaction,
 * and counts through them. So the offsets that have come from tables stay, and the others get the
 * numbers after them. If the tables had ended at 1200, the first later event gets 1201. Events and
 * states share these numbers, so an offset is translated without knowing its query.
 *
 * @param base no offset that stays is higher
 * @param replaced the sorted offsets of the events and states that get new ones
 */
record OffsetRenumbering(long base, long[] replaced) {
  /** Higher offsets are derived from a time, also those of a copy from Cassandra. */
  private static final long MAX_COUNTED = 1L << 44;

  /**
   * @param held the offsets of projections. Their events may be deleted, and a new event with such
   *     a number would be skipped
   */
  static OffsetRenumbering of(LongStream stored, LongStream held) {
    var all = stored.toArray();
    return new OffsetRenumbering(
        LongStream.concat(LongStream.of(all), held)
            .filter(OffsetRenumbering::stays)
            .max()
            .orElse(0),
        LongStream.of(all).filter(offset -> !stays(offset)).sorted().toArray());
  }

  static boolean stays(long offset) {
    return offset < MAX_COUNTED;
  }

  /** An offset that no entry has becomes that of the last entry before it. */
  long translate(long offset) {
    var index = Arrays.binarySearch(replaced, offset);
    return stays(offset) ? offset : base + Math.abs(index + 1);
  }

  long last() {
    return base + replaced.length;
  }
}
