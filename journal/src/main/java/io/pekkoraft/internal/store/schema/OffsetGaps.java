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
 * Records the offsets that are not part of a slice's history, so that a query that tries to resume
 * from such an offset can be rejected. An offset is the position of a write in the order of all
 * writes. It is derived from the clock, and also encodes the slice of the write. Each Raft group of
 * the event store holds a range of slices.
 *
 * <p>A restore or a loss-of-quorum recovery may discard the latest writes. A query or projection
 * may already have read those writes, and would silently continue with inconsistent state if it
 * were allowed to resume. This class treats an offset as not part of the history in two cases:
 *
 * <ul>
 *   <li>The offset lies in a <em>gap</em>, which is the range between the last stored write of one
 *       writer and the first write of the next. (The writer is the actor on the leader's node that
 *       assigns a group's offsets.) A new writer records such a gap before its first write, whether
 *       or not writes were discarded. For example, if a restored group ends at offset 500 and its
 *       next write gets offset 900, a query that resumes from offset 620 is rejected.
 *   <li>The offset has been rejected before. If the clock was ahead, the offsets of discarded
 *       writes may lie in the future, beyond the gap. Such an offset is at first rejected because
 *       it is above the group's last offset. It would look valid once new writes have received
 *       higher offsets, so the rejection has to be stored.
 * </ul>
 *
 * A slice may begin with an <em>imported history</em>: writes that were copied, with their offsets,
 * from another journal or event store (see {@link HistoryImport}). That history may have gaps of
 * its own. The source of the import may also have kept running, and a projection may have stored
 * one of its later offsets. If the imported offsets were assigned by another event store, this
 * store therefore leaves the offsets of the following 30 days unused (see {@link
 * Offsets#reservedAfter}). This unused range also counts as a gap.
 */
public final class OffsetGaps {
  private OffsetGaps() {}

  /**
   * The offsets above {@code after} and up to {@code to}, for an inclusive range of slices. A
   * writer records its gap with the range of all slices, although the gap applies only to the
   * slices of the writer's own group. A {@link Regrouping}, which redistributes the slices among a
   * different number of groups, therefore narrows each gap with {@link #within} before it moves the
   * gap to another group.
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

    /**
     * Returns this gap narrowed to the slices of the group with the given number, or empty if the
     * gap includes no slice of that group.
     */
    Optional<Gap> within(GroupLayout layout, int group) {
      var first = Math.max(firstSlice, layout.firstSliceOf(group));
      var last = Math.min(lastSlice, layout.lastSliceOf(group));
      return first > last ? Optional.empty() : Optional.of(new Gap(after, to, first, last));
    }
  }

  /**
   * Returns the mutations that record a gap, which a new writer must write before its first write.
   * If that first write is lost, the next writer's gap starts at the same offset and overwrites
   * this gap.
   */
  public static Mutations step(long after, long to) {
    var step = Mutations.builder();
    new Gap(after, to).putIn(step);
    return step.build();
  }

  /**
   * Returns the mutations that record that a query was rejected for resuming from this offset, so
   * that the offset continues to be rejected.
   */
  public static Mutations refusal(long offset) {
    return Mutations.builder().put(Keys.refusedOffset(offset), new byte[0]).build();
  }

  /**
   * Returns true if an offset lies in a gap of the slice that it encodes, or if an earlier
   * rejection of the offset has been stored. An offset in the imported history, or in the unused
   * range after it, is checked against the gaps of the import. Any later offset is checked against
   * the gaps that the writers have recorded.
   *
   * <p>The gaps of one slice do not overlap, so the only gap that can contain the offset is the
   * latest one that starts below it. The writers' gaps are stored with the latest first, so the
   * scan stops at the first match.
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

  /**
   * Returns all gaps of a slice, including those of an imported history, for an export of the event
   * store.
   *
   * @param end the offset of the last write in the whole event store. The export contains no write
   *     of this slice between this group's last write and {@code end}, so that range is also
   *     returned as a gap
   */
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
