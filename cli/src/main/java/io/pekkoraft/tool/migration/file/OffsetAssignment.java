package io.pekkoraft.tool.migration.file;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.recovery.export.ExportLine;
import io.pekkoraft.internal.store.ImportRequests.OffsetRange;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.tool.migration.CopyFailures;
import io.pekkoraft.tool.migration.DiskTables;
import io.pekkoraft.tool.migration.EntityItem;
import io.pekkoraft.tool.migration.ScanContext;
import io.pekkoraft.tool.migration.SourceRow;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Assigns offsets to the {@linkplain SourceRow rows}, such as events and durable states, that are
 * imported from an export file. A row keeps its exported offset if possible, because projections
 * have stored these offsets, often in a database that the import cannot access.
 *
 * <p>A user may rename a persistence id by editing the file. The rows of that id usually cannot
 * keep their offsets, because an offset of the event store consists of a microsecond and the slice
 * of the id (one of Pekko's 1024 partitions of the persistence ids), and a new id usually has a
 * different slice. For example, a row that moves from slice 821 to slice 156 needs the offset of
 * slice 156 in the same microsecond. The slices may belong to different Raft groups of the exported
 * store, and the group of slice 156 may already have assigned that offset to a different row. Rows
 * whose offset must move to another slice are therefore buffered on disk until all other offsets
 * are known, and are moved to the next free microsecond if their offset is in use.
 */
final class OffsetAssignment {
  private final long exportedTo;
  private final Consumer<SourceRow> out;
  private final DiskTables.Table taken;
  private final DiskTables.Table waiting;

  /**
   * The difference between the new offset and the exported offset of each row, keyed by the
   * exported offset. A row that keeps its offset has the value 0.
   */
  private final DiskTables.Table moved;

  private long maxDistance;
  private long last;
  private long lastMoved;

  OffsetAssignment(long exportedTo, ScanContext scan, Consumer<SourceRow> out) {
    CopyFailures.require(
        0 <= exportedTo && exportedTo < Offsets.at(Long.MAX_VALUE),
        "The `offset` of the header is negative or too large.");
    this.exportedTo = exportedTo;
    this.last = exportedTo;
    this.out = out;
    this.taken = scan.table("taken-offsets");
    this.waiting = scan.table("renamed-rows");
    this.moved = scan.table("moved-offsets");
  }

  /**
   * Passes a row on with its offset, or buffers it until {@link #finish} if its offset must move to
   * another slice. An event or a state may have no offset, for example if it was added to the
   * export file by hand. It then receives an offset after all exported offsets, and after the
   * offsets that earlier rows have received in this way.
   *
   * @param exportedId the persistence id with which the row was exported, before any renaming
   */
  void add(SourceRow row, String exportedId) {
    var slice = Slices.sliceOf(row.id());
    var offset = row.offset();
    if (offset != 0) {
      CopyFailures.require(
          Offsets.isImportable(offset, exportedId)
              && (Offsets.isImported(offset) || offset <= exportedTo),
          "The offset must be the exported one, or between 1 and 2^53, or absent.");
    } else if (row.item() instanceof EntityItem.Head || row.item() instanceof EntityItem.Snapshot) {
      out.accept(row);
      return;
    } else {
      last = Offsets.next(last, slice);
      offset = last;
    }
    CopyFailures.require(take(row, offset), "Another line has the same offset. Give each its own.");
    if (offset == Offsets.inSlice(offset, slice)) {
      moved.put(DiskTables.key("", offset), new RecordOutput().number(0).toArray());
      out.accept(new SourceRow(row.id(), row.item(), offset));
    } else {
      var key = DiskTables.key("", offset);
      CopyFailures.require(waiting.get(key).isEmpty(), "Another renamed line has the same offset.");
      waiting.put(key, row.item().write(new RecordOutput().text(row.id())).toArray());
    }
  }

  private boolean take(SourceRow row, long offset) {
    var key = DiskTables.key(Namespace.of(row.id()).name(), row.item().part().ordinal(), offset);
    var isFree = taken.get(key).isEmpty();
    taken.put(key, new byte[0]);
    return isFree;
  }

  /**
   * Assigns new offsets to the buffered rows, and passes the rows on in the order of their exported
   * offsets. Returns the last offset of the exported store, or the highest newly assigned offset if
   * that is greater.
   */
  long finish() {
    waiting.entries().forEach(this::move);
    return Math.max(last, lastMoved);
  }

  private void move(DiskTables.Entry entry) {
    var in = new RecordInput(entry.value());
    var row = new SourceRow(in.text(), EntityItem.read(in), DiskTables.numberOf(entry.key(), 0));
    var slice = Slices.sliceOf(row.id());
    var offset = Offsets.inSlice(Math.max(row.offset(), lastMoved), slice);
    while (offset <= lastMoved || !take(row, offset)) {
      offset = Offsets.next(offset, slice);
    }
    lastMoved = offset;
    maxDistance = Math.max(maxDistance, Math.abs(offset - row.offset()));
    moved.put(entry.key(), new RecordOutput().number(offset - row.offset()).toArray());
    out.accept(new SourceRow(row.id(), row.item(), offset));
  }

  /**
   * Returns the exported gaps of each slice, indexed by slice. A gap is a range of offsets whose
   * writes, if there were any, have been discarded, for example by a restore from a backup. No
   * query may resume from an offset in a gap, because a reader with such an offset may have seen a
   * write that no longer exists. If a renamed or added row now has an offset inside a gap, the gap
   * is split to exclude that offset.
   */
  List<List<OffsetRange>> gapsBySlice(List<ExportLine.Gap> exported) {
    var bySlice = Stream.<List<OffsetRange>>generate(ArrayList::new).limit(Slices.COUNT).toList();
    for (var gap : exported) {
      var whole = new OffsetRange(gap.after(), Math.min(gap.to(), exportedTo));
      if (whole.after() < whole.to()) {
        bySlice.subList(gap.minSlice(), gap.maxSlice() + 1).forEach(gaps -> gaps.add(whole));
        offsetsIn(whole)
            .filter(it ->
                gap.minSlice() <= Offsets.sliceOf(it) && Offsets.sliceOf(it) <= gap.maxSlice())
            .sorted()
            .forEach(it -> splitLast(bySlice.get(Offsets.sliceOf(it)), it));
      }
    }
    bySlice.forEach(gaps -> gaps.removeIf(gap -> gap.after() >= gap.to()));
    return bySlice;
  }

  private Stream<Long> offsetsIn(OffsetRange range) {
    return moved
        .entries(
            DiskTables.key("", range.after() - maxDistance),
            DiskTables.key("", range.to() + maxDistance + 1))
        .map(entry -> DiskTables.numberOf(entry.key(), 0) + new RecordInput(entry.value()).number())
        .filter(offset -> range.after() < offset && offset <= range.to());
  }

  private static void splitLast(List<OffsetRange> gaps, long offset) {
    var gap = gaps.remove(gaps.size() - 1);
    gaps.add(new OffsetRange(gap.after(), offset - 1));
    gaps.add(new OffsetRange(offset, gap.to()));
  }
}
