package io.pekkoraft.tool.migration.jdbc;

import io.pekkoraft.internal.store.Offsets;
import java.util.Arrays;
import java.util.stream.LongStream;

/**
 * Translates the offsets of this library's event store into offsets for the tables of
 * pekko-persistence-jdbc, and preserves their order. {@link CopyToJdbc} uses it for events, durable
 * states and the offsets of projections.
 *
 * <p>The event store's offsets are derived from a time, so they are large and far apart. They
 * cannot be copied, because pekko-persistence-jdbc assumes that each unused number belongs to an
 * open transaction, and iterates over these numbers. Only the offsets below {@link #MAX_COUNTED}
 * are kept, which were normally imported from JDBC tables. All other offsets are replaced with the
 * consecutive numbers that follow. For example, if the highest kept offset is 1200, the lowest
 * replaced offset becomes 1201.
 *
 * <p>Events and durable states share one numbering, so an offset can be translated without knowing
 * from which query it came.
 *
 * @param base the highest offset that is kept. The new numbers start after it
 * @param replaced the offsets of the events and states that receive new numbers, in ascending order
 */
record OffsetRenumbering(long base, long[] replaced) {
  /**
   * The exclusive upper limit for offsets that are assumed to come from a database sequence, and
   * are therefore kept. A sequence does not reach this value in practice. Higher offsets are
   * normally derived from a time, either by the event store or by an import from Cassandra.
   */
  private static final long MAX_COUNTED = 1L << 44;

  /** Computes the renumbering from the offsets of the events and durable states in the source. */
  static OffsetRenumbering of(LongStream stored) {
    var all = stored.toArray();
    var replaced = LongStream.of(all).filter(offset -> !stays(offset)).sorted().toArray();
    return new OffsetRenumbering(0, replaced).after(LongStream.of(all));
  }

  static boolean stays(long offset) {
    return offset < MAX_COUNTED;
  }

  /**
   * Returns the offset in the JDBC tables that corresponds to an offset of the event store. If an
   * offset must be replaced but belongs to no stored event or state, the result is the new number
   * of the nearest lower offset in {@code replaced}, or {@code base} if there is none.
   */
  long translate(long offset) {
    var index = Arrays.binarySearch(replaced, offset);
    return stays(offset) ? offset : base + Math.abs(index + 1);
  }

  /** Returns true if the offset is replaced, and belongs to a stored event or state. */
  boolean replaces(long offset) {
    return Arrays.binarySearch(replaced, Offsets.ofWhole(offset)) >= 0;
  }

  /**
   * Returns a renumbering whose new numbers start after those of the given offsets that are kept.
   * This applies to the offsets of projections, because the event at such an offset may have been
   * deleted. The new numbers could otherwise start at or below that offset, and the projection
   * would skip the events that received those numbers.
   */
  OffsetRenumbering after(LongStream held) {
    return new OffsetRenumbering(
        held.filter(OffsetRenumbering::stays).reduce(base, Math::max), replaced);
  }

  long last() {
    return base + replaced.length;
  }
}
