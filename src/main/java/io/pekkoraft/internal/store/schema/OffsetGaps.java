package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.ImportRequests.OffsetRange;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The offsets that the writes of a slice have never had, unless in a history that a restore or a
 * recovery has discarded. So a restore only has to copy the keys.
 *
 * <ul>
 *   <li>A <em>gap</em> lies between the last write of one writer and the first write of the next.
 *   <li>An offset that was refused once stays refused. The discarded history may have been ahead of
 *       all clocks, so that the group reaches its offsets only later.
 * </ul>
 */
public final class OffsetGaps {
  private OffsetGaps() {}

  /**
   * The offsets above {@code after}, up to {@code to}, of the slices in a range. A writer's gap
   * names all slices, and means those of its group. So a {@link Regrouping} limits the gaps with
   * {@link #within}.
   */
  record Gap(long after, long to, int firstSlice, int lastSlice) {
    Gap(long after, long to) {
      this(after, to, 0, Slices.COUNT - 1);
    }

    static Gap decode(byte[] value) {
      var in = new RecordInput(value);
      return new Gap(in.number(), in.number(), in.integer(), in.integer());
    }

    void putIn(Mutations.Builder changes) {
      changes.put(
          Keys.offsetGap(after, firstSlice),
          new RecordOutput()
              .number(after)
              .number(to)
              .number(firstSlice)
              .number(lastSlice)
              .toArray());
    }

    /** The part for the slices of the group with a number. */
    Optional<Gap> within(GroupLayout layout, int group) {
      var first = Math.max(firstSlice, layout.firstSliceOf(group));
      var last = Math.min(lastSlice, layout.lastSliceOf(group));
      return first > last ? Optional.empty() : Optional.of(new Gap(after, to, first, last));
    }
  }

  /** Precedes a writer's first write. If that write is lost, the next writer replaces the gap. */
  public static Mutations step(long after, long to) {
    var step = Mutations.builder();
    new Gap(after, to).putIn(step);
    return step.build();
  }

  /** Records that an offset was refused. */
  public static Mutations refusal(long offset) {
    return Mutations.builder().put(Keys.refusedOffset(offset), new byte[0]).build();
  }

  /**
   * Gaps are sorted with the latest first. Those of one slice don't overlap, so only the first that
   * begins below the offset can contain it.
   */
  static boolean contain(ReadHandle handle, long offset) {
    var slice = Offsets.sliceOf(offset);
    var importedTo = HistoryImport.lastOffset(handle, slice);
    if (offset <= Offsets.reservedAfter(importedTo)) {
      return offset > importedTo
          || HistoryImport.gaps(handle, slice, offset, 1).stream()
              .anyMatch(gap -> gap.after() < offset)
          || handle.get(Keys.refusedOffset(offset)).isPresent();
    }
    var latest = new ArrayList<Gap>();
    handle.scan(
        Keys.offsetGap(offset - 1, 0),
        Keys.offsetGap(0, Slices.COUNT),
        (key, value) -> {
          var gap = Gap.decode(value);
          if (gap.firstSlice() <= slice && slice <= gap.lastSlice()) {
            latest.add(gap);
          }
          return latest.isEmpty();
        });
    return !latest.isEmpty() && offset <= latest.get(0).to()
        || handle.get(Keys.refusedOffset(offset)).isPresent();
  }

  /** All gaps of a slice, in a store whose last write has the offset {@code end}. */
  static List<OffsetRange> of(ReadHandle handle, int slice, long end) {
    var importedTo = HistoryImport.lastOffset(handle, slice);
    var start = Offsets.reservedAfter(importedTo);
    var last = WriterHandover.lastOffset(handle);
    var gaps = new ArrayList<>(HistoryImport.gaps(handle, slice, 0, Integer.MAX_VALUE));
    gaps.add(new OffsetRange(importedTo, start));
    handle.scan(
        Keys.offsetGap(last, Slices.COUNT),
        Keys.offsetGap(0, Slices.COUNT),
        (key, value) -> {
          var gap = Gap.decode(value);
          if (gap.firstSlice() <= slice && slice <= gap.lastSlice()) {
            gaps.add(new OffsetRange(Math.max(start, gap.after()), gap.to()));
          }
          return true;
        });
    gaps.add(new OffsetRange(Math.max(start, last), end));
    gaps.removeIf(gap -> gap.after() >= gap.to());
    return gaps;
  }
}
