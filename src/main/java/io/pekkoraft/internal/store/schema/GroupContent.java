package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.DeletionMark;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.ImportRequests.OffsetRange;
import io.pekkoraft.internal.store.SnapshotCriteria;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.internal.store.StateRecord;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.ObjLongConsumer;

/**
 * Visits the entities of a group, record by record and in the order of the slices. Like any reader,
 * it leaves out the keys of unfinished changes and those that await their sweep, and it fails where
 * data is missing.
 */
public record GroupContent(ReadHandle handle) {
  /** Gets the events of one id. */
  public interface EventVisitor {
    /**
     * @param skipped the unused sequence numbers since the previous event or the deleted ones
     */
    void visit(EventRecord event, long offset, long skipped);
  }

  public long lastOffset() {
    return WriterHandover.lastOffset(handle);
  }

  public void heads(BiConsumer<String, Head> visitor) {
    scan(Keys.HEADS, (key, value) -> visitor.accept(Keys.idOf(key), Head.decode(value)));
  }

  /**
   * @param isWanted gets the offset and the tags, before a large payload is loaded
   */
  public void events(
      String id, Head head, BiPredicate<Long, Collection<String>> isWanted, EventVisitor visitor) {
    EventScan.Visitor ifWanted =
        (stored, bytes) -> {
          if (isWanted.test(stored.offset(), stored.event().tags())) {
            var sinceDeleted = stored.event().sequenceNr() - 1 - head.deletedTo();
            visitor.visit(
                stored.load(handle), stored.offset(), Math.min(stored.skipped(), sinceDeleted));
          }
          return true;
        };
    new EventScan(id, head, handle).run(1, Long.MAX_VALUE, ifWanted);
  }

  /** Whether the last event of an id has at most this offset, and so all its events have. */
  public boolean endsBy(String id, Head head, long offset) {
    var last = handle.get(new Keys(id).event(head.highest()));
    return last.isPresent() && Events.Stored.decode(last.get()).offset() <= offset;
  }

  /** The newest first. */
  public void snapshots(String id, Head head, Consumer<SnapshotRecord> visitor) {
    var next = Snapshots.load(id, SnapshotCriteria.ALL, head, handle);
    while (next.isPresent()) {
      visitor.accept(next.get());
      next = Snapshots.load(id, SnapshotCriteria.upTo(next.get().sequenceNr() - 1), head, handle);
    }
  }

  /** Visits the durable state or its tombstone, with its offset. */
  public void state(String id, Head head, ObjLongConsumer<StateRecord> visitor) {
    States.read(id, head, handle).ifPresent(it -> visitor.accept(it.load(handle), it.offset()));
  }

  /**
   * Visits one mark for each slice and topic. The deleted events that still have keys count as
   * swept, because {@link #events} leaves them out.
   */
  public void deletionMarks(Consumer<DeletionMark> visitor) {
    var due = new TreeMap<byte[], DeletionMark>(Arrays::compareUnsigned);
    Consumer<DeletionMark> add =
        mark ->
            due.merge(
                Keys.deletionMark(mark.slice(), mark.topic()),
                mark,
                BinaryOperator.maxBy(Comparator.comparingLong(DeletionMark::offset)));
    scan(Keys.HOLD_MARKS, (key, value) -> marksOfUnswept(Keys.idOf(key)).forEach(add));
    scan(
        Keys.SWEPT_EVENTS,
        (key, value) -> {
          var mark = DeletionMarks.ofTopic(key);
          if (mark.offset() > DeletionMarks.storedOffset(mark.slice(), mark.topic(), handle)) {
            add.accept(mark); // It is left over from two sweeps at the same time.
          }
        });
    scan(
        Keys.DELETION_MARKS,
        (key, value) -> {
          add.accept(DeletionMarks.ofSlice(key, value));
          due.headMap(key, true).values().forEach(visitor);
          due.headMap(key, true).clear();
        });
    due.values().forEach(visitor);
  }

  private List<DeletionMark> marksOfUnswept(String id) {
    var keys = new Keys(id);
    var head = Head.read(handle, id);
    var marks = new DeletionMarks(id);
    handle.scan(
        Keys.after(keys.event(head.sweptTo())),
        Keys.after(keys.event(head.deletedTo())),
        (key, value) -> {
          var stored = Events.Stored.decode(value);
          marks.add(marks.topicsOf(stored.event()), stored.offset());
          return true;
        });
    return marks.marks();
  }

  /** The ranges up to {@code end} from which a slice of this group lets no query resume. */
  public List<OffsetRange> gaps(int slice, long end) {
    return OffsetGaps.of(handle, slice, end);
  }

  public void refusedOffsets(LongConsumer visitor) {
    scan(Keys.REFUSED_OFFSETS, (key, value) -> visitor.accept(Keys.numberOf(key)));
  }

  private void scan(byte[] prefix, BiConsumer<byte[], byte[]> visitor) {
    handle.scan(
        prefix,
        Keys.endOf(prefix),
        (key, value) -> {
          visitor.accept(key, value);
          return true;
        });
  }
}
