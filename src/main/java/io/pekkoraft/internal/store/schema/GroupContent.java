package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.core.common.util.Slices;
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
import java.util.Optional;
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
  /** About 20 MB of heap. */
  private static final int MARKS_PER_PASS = 250_000;

  private static final BinaryOperator<DeletionMark> HIGHER =
      BinaryOperator.maxBy(Comparator.comparingLong(DeletionMark::offset));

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

  public void heads(BiConsumer<String, EntityHead> visitor) {
    scan(Keys.HEADS, (key, value) -> visitor.accept(Keys.idOf(key), EntityHead.decode(value)));
  }

  /**
   * @param isWanted gets the offset and the tags, before a large payload is loaded
   */
  public void events(
      String id,
      EntityHead head,
      BiPredicate<Long, Collection<String>> isWanted,
      EventVisitor visitor) {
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
  public boolean endsBy(String id, EntityHead head, long offset) {
    var last = handle.get(new Keys(id).event(head.highest()));
    return last.isPresent() && EventRules.Stored.decode(last.get()).offset() <= offset;
  }

  /** The newest first. */
  public void snapshots(String id, EntityHead head, Consumer<SnapshotRecord> visitor) {
    var next = SnapshotRules.load(id, SnapshotCriteria.ALL, head, handle);
    while (next.isPresent()) {
      visitor.accept(next.get());
      next =
          SnapshotRules.load(id, SnapshotCriteria.upTo(next.get().sequenceNr() - 1), head, handle);
    }
  }

  /** Visits the durable state or its tombstone, with its offset. */
  public void state(String id, EntityHead head, ObjLongConsumer<StateRecord> visitor) {
    DurableStateRules.read(id, head, handle)
        .ifPresent(it -> visitor.accept(it.load(handle), it.offset()));
  }

  /**
   * Visits one mark for each slice and topic, apart from those of removals. The deleted events that
   * still have keys count as swept, because {@link #events} leaves them out.
   */
  public void deletionMarks(Consumer<DeletionMark> visitor) {
    var due = new TreeMap<byte[], DeletionMark>(Arrays::compareUnsigned);
    Consumer<DeletionMark> add =
        mark -> due.merge(Keys.deletionMark(mark.slice(), mark.topic()), mark, HIGHER);
    scan(
        Keys.HOLD_MARKS,
        (key, value) -> marksOfUnswept(Keys.idOf(key), Optional.empty()).forEach(add));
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

  /**
   * Visits the marks of the removed entities. Here too, events that still have keys count as swept.
   * The keys are ordered by topic, so they are sorted in memory, some slices at a time.
   */
  public void removalMarks(Consumer<DeletionMark> visitor) {
    var counts = new int[Slices.COUNT];
    unorderedRemovalMarks(mark -> counts[mark.slice()]++);
    for (var slice = 0; slice < Slices.COUNT; ) {
      var first = slice;
      var count = 0;
      while (slice < Slices.COUNT && count < MARKS_PER_PASS) {
        count += counts[slice++];
      }
      if (count > 0) {
        removalMarksOf(first, slice - 1).forEach(visitor);
      }
    }
  }

  private Collection<DeletionMark> removalMarksOf(int minSlice, int maxSlice) {
    var marks =
        new TreeMap<DeletionMark, DeletionMark>(
            Comparator.comparingInt(DeletionMark::slice)
                .thenComparingLong(DeletionMark::removedAt)
                .thenComparingInt(DeletionMark::topic));
    unorderedRemovalMarks(
        mark -> {
          if (minSlice <= mark.slice() && mark.slice() <= maxSlice) {
            marks.merge(mark, mark, HIGHER);
          }
        });
    return marks.values();
  }

  /** A removal that is partly swept has two marks for a topic. */
  private void unorderedRemovalMarks(Consumer<DeletionMark> visitor) {
    scan(Keys.REMOVAL_MARKS, (key, value) -> visitor.accept(RemovalMarks.decode(key, value)));
    scan(
        Keys.REMOVALS,
        (key, value) ->
            marksOfUnswept(Keys.idOfRemoval(key), Optional.of(EntityRemoval.decode(key, value)))
                .forEach(visitor));
  }

  /**
   * @param removal selects the events that it has deleted. If empty, the result has the marks of
   *     other deletions, and the summaries of the removals
   */
  private List<DeletionMark> marksOfUnswept(String id, Optional<EntityRemoval> removal) {
    var keys = new Keys(id);
    var head = EntityHead.read(handle, id);
    var removals = EntityRemoval.read(keys, head, handle);
    var marks = new DeletionMarks(id);
    handle.scan(
        Keys.after(keys.event(head.sweptTo())),
        Keys.after(keys.event(head.deletedTo())),
        (key, value) -> {
          var stored = EventRules.Stored.decode(value);
          if (EntityRemoval.deleting(Keys.numberOf(key), removals).equals(removal)) {
            marks.add(marks.topicsOf(stored.event()), stored.offset());
          } else if (removal.isEmpty()) {
            marks.add(RemovalMarks.summariesOf(marks.topicsOf(stored.event())), stored.offset());
          }
          return true;
        });
    return marks.marks(removal.map(EntityRemoval::at).orElse(0L));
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
