package io.pekkoraft.internal.store;

import io.pekkoraft.internal.core.common.util.Slices;
import java.time.Duration;

/**
 * Creates and interprets <em>offsets</em>. An offset is the position of a write in the single order
 * of all writes to the event store, across all event groups (the Raft groups that store the
 * entities). Queries normally deliver their results in this order, and can resume from an offset.
 * Each write has at least one offset, and each event has its own offset.
 *
 * <p>The bit layout is part of the format on disk:
 *
 * <pre>
 * bits
 *  51  microseconds since 2025, from a hybrid logical clock
 *  10  the slice of the write, which makes the offset unique and identifies its group
 *   2  both 1 when stored; a query uses them to number the parts of a split event
 * </pre>
 *
 * <p>An event is <em>split</em> if an event adapter turns it into several events when it is read.
 *
 * <p>Offsets only define an order. Their microseconds may be arbitrarily far ahead of the actual
 * time of the write. Offsets below {@link #IMPORT_LIMIT} are <em>imported</em>: they belong to data
 * that was migrated from another journal, and do not have this layout.
 */
public final class Offsets {
  public static final long IMPORT_LIMIT = 1L << 53;

  /**
   * The step size of the clock bias, in microseconds. The <em>bias</em> is an amount that is added
   * to the actual time when offsets are created, and is normally 0.
   *
   * <p>Offsets never decrease. If a clock fault has moved them far ahead, they would stop advancing
   * with the clock until the actual time has reached them. The bias prevents this by raising the
   * time to about the level of the offsets. It is a multiple of this step, so that all nodes derive
   * the same bias from slightly different offsets. See {@code HybridClock}.
   */
  public static final long BIAS_STEP_MICROS = 20_000_000;

  private static final long EPOCH_MICROS = 1_735_689_600_000_000L;
  private static final int SLICE_SHIFT = 2;
  private static final int TIME_SHIFT = 12;
  private static final int ALL_PARTS = 3;

  /**
   * The latest time that is converted to an offset, in microseconds since 1970. It is in the year
   * 2095. Any later time is treated as this time, so that an offset cannot overflow.
   */
  private static final long MAX_MICROS = EPOCH_MICROS + (63L << 45);

  private static final long RESERVED_MICROS = Duration.ofDays(30).toMillis() * 1000;

  private Offsets() {}

  /**
   * Returns the highest offset that belongs to the given microsecond, but at least {@link
   * #IMPORT_LIMIT}.
   *
   * @param micros the time in microseconds since 1970
   */
  public static long at(long micros) {
    var time = Math.max(EPOCH_MICROS, Math.min(micros, MAX_MICROS)) - EPOCH_MICROS;
    return Math.max(IMPORT_LIMIT, ((time + 1) << TIME_SHIFT) - 1);
  }

  /**
   * Returns the time field of an offset that is not imported, in microseconds since 1970. The
   * result is not necessarily the time of the write, because offsets may run ahead of the clock.
   */
  public static long microsOf(long offset) {
    return EPOCH_MICROS + (offset >> TIME_SHIFT);
  }

  /**
   * Returns the offset for the given slice in the microsecond that follows the microsecond of
   * {@code floor}. An imported {@code floor} counts as {@link #IMPORT_LIMIT}. The result is higher
   * than {@code floor}.
   */
  public static long next(long floor, int slice) {
    return ((Math.max(floor, IMPORT_LIMIT) >> TIME_SHIFT) + 1) << TIME_SHIFT
        | (long) slice << SLICE_SHIFT
        | ALL_PARTS;
  }

  /**
   * Returns the offset after which a new store starts to assign offsets if it was filled from an
   * old store's export that ends at {@code exportedTo}. The old store may have kept running after
   * the export, and a projection may have stored one of its later offsets. The new store therefore
   * skips the offsets of the following 30 days, so that it can recognize and reject such an offset.
   * If {@code exportedTo} is below {@link #IMPORT_LIMIT}, it is returned unchanged.
   */
  public static long reservedAfter(long exportedTo) {
    return isImported(exportedTo)
        ? exportedTo
        : Math.max(exportedTo, at(microsOf(exportedTo) + RESERVED_MICROS));
  }

  public static int sliceOf(long offset) {
    return (int) ((offset >> SLICE_SHIFT) % Slices.COUNT);
  }

  /**
   * Returns true if the offset belongs to data from another journal, which is the case below {@link
   * #IMPORT_LIMIT}. It also returns true for 0, the position before all entries.
   */
  public static boolean isImported(long offset) {
    return offset < IMPORT_LIMIT;
  }

  /**
   * Returns the offset of one of the parts into which an event adapter splits an event. The last
   * part has the offset of the event itself. The two bits can number only four parts, and an
   * imported offset has no such bits. The parts that cannot be numbered all share the offset {@code
   * offset - 1}. A query that resumes from that offset may repeat some parts, but does not lose
   * any.
   *
   * @param part the index of the part, starting at 0
   */
  public static long ofPart(long offset, int part, int parts) {
    if (part == parts - 1) {
      return offset;
    }
    return isImported(offset) ? offset - 1 : Math.min(offset - ALL_PARTS + part, offset - 1);
  }

  /**
   * Returns the offset of the whole event, given the offset of one of the parts into which an event
   * adapter has split the event. An imported offset does not number the parts, and is returned
   * unchanged.
   */
  public static long ofWhole(long offset) {
    return isImported(offset) ? offset : offset | ALL_PARTS;
  }

  /**
   * Returns the number of parts of the split event at {@code offset} that a query must skip if it
   * resumes after the offset {@code start}.
   */
  public static int partsUpTo(long start, long offset) {
    return start < offset && ofWhole(start) == offset ? (int) (start & ALL_PARTS) + 1 : 0;
  }

  /**
   * Returns the offset that has the same microsecond as {@code offset}, but belongs to the given
   * slice. An imported offset is returned unchanged.
   */
  public static long inSlice(long offset, int slice) {
    return isImported(offset)
        ? offset
        : offset >> TIME_SHIFT << TIME_SHIFT | (long) slice << SLICE_SHIFT | ALL_PARTS;
  }

  /**
   * Returns true if a write of the given persistence id may keep this offset when a migration
   * copies the write. Two kinds of offsets qualify. The first is a positive offset below {@link
   * #IMPORT_LIMIT}, which belongs to data from another journal. The second is a higher offset,
   * which comes from the export of an event store. It must have the layout of a stored offset, and
   * contain the slice of the id. {@link #isImported} is true only for the first kind.
   */
  public static boolean isImportable(long offset, String persistenceId) {
    return offset >= 1 && offset == inSlice(offset, Slices.sliceOf(persistenceId));
  }

  /**
   * Checks that the original offset of a migrated write is low enough for the write to keep it, and
   * returns that offset. Queries read only up to the last offset that the group has assigned, so
   * they would miss a write with a higher offset.
   *
   * @param imported the original offset. Despite the name, it may also be above {@link
   *     #IMPORT_LIMIT} (see {@link #isImportable})
   * @param assigned the offset that the write would get if it did not keep its original offset
   * @throws SequenceConflict if {@code imported} is not below {@code assigned}
   */
  static long requireBelow(long imported, long assigned) {
    if (imported >= assigned) {
      throw new SequenceConflict(
          "The imported offset "
              + imported
              + " is too high: it must be below the offset that the event store would assign to a"
              + " new write.");
    }
    return imported;
  }

  static void requireImportable(long offset, String persistenceId) {
    if (!isImportable(offset, persistenceId)) {
      throw new IllegalArgumentException(
          "An imported offset must be between 1 and 2^53, or be an event store offset that encodes"
              + " the slice of its persistence id, but was "
              + offset
              + ".");
    }
  }
}
