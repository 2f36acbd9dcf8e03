package io.pekkoraft.internal.store;

import io.pekkoraft.internal.core.common.util.Slices;
import java.time.Duration;

/**
 * The positions in the one order over all groups. Each write has at least one offset, and each
 * event its own. The layout is part of the format on disk:
 *
 * <pre>
 * bits
 *  51  microseconds since 2025, by a hybrid logical clock
 *  10  the slice of the write, which makes the offset unique and names its group
 *   2  all set; a query numbers the parts of a split event here
 * </pre>
 *
 * <p>Offsets only order: their microseconds may be any time ahead. Offsets below {@link
 * #IMPORT_LIMIT} come from another journal, and have no such fields.
 */
public final class Offsets {
  public static final long IMPORT_LIMIT = 1L << 53;

  /**
   * Offsets that are far ahead of the time stay ahead by a multiple of this: see {@code
   * HybridClock}.
   */
  public static final long BIAS_STEP_MICROS = 20_000_000;

  private static final long EPOCH_MICROS = 1_735_689_600_000_000L;
  private static final int SLICE_SHIFT = 2;
  private static final int TIME_SHIFT = 12;
  private static final int ALL_PARTS = 3;

  /** In 2095. A wall clock beyond it counts as standing still, so that no offset overflows. */
  private static final long MAX_MICROS = EPOCH_MICROS + (63L << 45);

  private static final long RESERVED_MICROS = Duration.ofDays(30).toMillis() * 1000;

  private Offsets() {}

  /**
   * The highest offset of a microsecond.
   *
   * @param micros since 1970
   */
  public static long at(long micros) {
    var time = Math.max(EPOCH_MICROS, Math.min(micros, MAX_MICROS)) - EPOCH_MICROS;
    return Math.max(IMPORT_LIMIT, ((time + 1) << TIME_SHIFT) - 1);
  }

  /** The microsecond of an offset that is not imported, since 1970. It is not its write's time. */
  public static long microsOf(long offset) {
    return EPOCH_MICROS + (offset >> TIME_SHIFT);
  }

  /** The offset of a slice in the microsecond after that of {@code floor}. */
  public static long next(long floor, int slice) {
    return ((Math.max(floor, IMPORT_LIMIT) >> TIME_SHIFT) + 1) << TIME_SHIFT
        | (long) slice << SLICE_SHIFT
        | ALL_PARTS;
  }

  /**
   * The offset after which a store continues an exported history. The old store may have run on,
   * and a projection may have kept one of its later offsets. The new store never assigns those of
   * the next 30 days, so it can refuse them.
   */
  public static long reservedAfter(long exportedTo) {
    return isImported(exportedTo)
        ? exportedTo
        : Math.max(exportedTo, at(microsOf(exportedTo) + RESERVED_MICROS));
  }

  public static int sliceOf(long offset) {
    return (int) ((offset >> SLICE_SHIFT) % Slices.COUNT);
  }

  /** Also true for 0, the position before all entries. */
  public static boolean isImported(long offset) {
    return offset < IMPORT_LIMIT;
  }

  /**
   * The offset of one of the parts into which an adapter splits an event. Where the bits do not
   * suffice, it is an earlier one: a resumed query then repeats parts, and loses none.
   *
   * @param part from 0
   */
  public static long ofPart(long offset, int part, int parts) {
    if (part == parts - 1) {
      return offset;
    }
    return isImported(offset) ? offset - 1 : Math.min(offset - ALL_PARTS + part, offset - 1);
  }

  /** The offset of the event to which a part belongs. */
  public static long ofWhole(long offset) {
    return isImported(offset) ? offset : offset | ALL_PARTS;
  }

  /**
   * How many parts of the event at {@code offset} a query skips that begins after {@code start}.
   */
  public static int partsUpTo(long start, long offset) {
    return start < offset && ofWhole(start) == offset ? (int) (start & ALL_PARTS) + 1 : 0;
  }

  /** The offset of another slice in the same microsecond. An imported offset stays as it is. */
  public static long inSlice(long offset, int slice) {
    return isImported(offset)
        ? offset
        : offset >> TIME_SHIFT << TIME_SHIFT | (long) slice << SLICE_SHIFT | ALL_PARTS;
  }

  /**
   * Whether an offset comes from another journal, or an event store may have given it to the id.
   */
  public static boolean isImportable(long offset, String persistenceId) {
    return offset >= 1 && offset == inSlice(offset, Slices.sliceOf(persistenceId));
  }

  /** Queries end at the last offset that the group has assigned, and would miss a higher one. */
  static long requireBelow(long imported, long assigned) {
    if (imported >= assigned) {
      throw new SequenceConflict("The imported offset " + imported + " is ahead of the store.");
    }
    return imported;
  }

  static void requireImportable(long offset, String persistenceId) {
    if (!isImportable(offset, persistenceId)) {
      throw new IllegalArgumentException(
          "An imported offset must be between 1 and 2^53, or have the slice of its id, but was "
              + offset
              + ".");
    }
  }
}
