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
 * Reads the logical content of an event group from its key-value database, record by record, for an
 * export. Entities are visited in the order of their slices. An event group is a Raft group that
 * stores a share of the event store's entities.
 *
 * <p>A large write is stored with several Raft commands, and this class omits it until the last
 * command has been applied. This class also omits deleted data, which may keep its keys until a
 * background <em>sweep</em> drops them. This class throws a {@link MissingData} error if it detects
 * that data is missing.
 *
 * <p>A store that imports the export may let queries and projections resume from their offsets
 * (their positions in the order of all writes). This class therefore also provides the {@linkplain
 * OffsetGaps offset gaps}, which are the ranges of offsets from which no query may resume, and the
 * {@linkplain DeletionMarks deletion marks}. A deletion mark records the highest offset of the
 * swept events for a slice and a <em>topic</em>, such as a tag or an entity type. A projection
 * whose offset is below the mark may have missed events.
 *
 * <p>A <em>removal</em> ({@link EntityRemoval}) deletes an entity as a whole. Each removal has its
 * own {@linkplain RemovalMarks removal marks}. These are like deletion marks, but additionally
 * record the offset of the removal, because a projection that starts from scratch after the removal
 * ignores the entity.
 */
public record GroupContent(ReadHandle handle) {
  /**
   * The approximate number of marks that {@link #removalMarks} sorts in memory at a time. This many
   * marks need about 20 MB of heap.
   */
  private static final int MARKS_PER_PASS = 250_000;

  private static final BinaryOperator<DeletionMark> HIGHER =
      BinaryOperator.maxBy(Comparator.comparingLong(DeletionMark::offset));

  /** Receives the events of one persistence id in order. */
  public interface EventVisitor {
    /**
     * Receives the next event.
     *
     * @param skipped the number of unused sequence numbers directly before this event, not counting
     *     numbers within the range of deleted events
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
   * Visits the events of an id in order, except deleted events.
   *
   * @param isWanted selects events by their offset and tags. It is called before a large payload is
   *     loaded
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

  /**
   * Returns true if the id's last event shows that the id has no event above {@code offset}. The
   * last event shows nothing for an offset within an imported history, because an import with
   * {@code --accept-unordered-offsets} may have given an earlier event a higher offset.
   */
  public boolean endsBy(String id, EntityHead head, long offset) {
    var last = handle.get(new Keys(id).event(head.highest()));
    return last.isPresent()
        && EventRules.Stored.decode(last.get()).offset() <= offset
        && HistoryImport.lastOffset(handle, Slices.sliceOf(id)) <= offset;
  }

  /** Visits the snapshots of an id, the newest first. */
  public void snapshots(String id, EntityHead head, Consumer<SnapshotRecord> visitor) {
    var next = SnapshotRules.load(id, SnapshotCriteria.ALL, head, handle);
    while (next.isPresent()) {
      visitor.accept(next.get());
      next =
          SnapshotRules.load(id, SnapshotCriteria.upTo(next.get().sequenceNr() - 1), head, handle);
    }
  }

  /**
   * Visits the durable state of an id, or the tombstone of a deleted state, together with its
   * offset. Does nothing if the id has neither.
   */
  public void state(String id, EntityHead head, ObjLongConsumer<StateRecord> visitor) {
    DurableStateRules.read(id, head, handle)
        .ifPresent(it -> visitor.accept(it.load(handle), it.offset()));
  }

  /**
   * Visits one {@linkplain DeletionMarks deletion mark} for each slice and topic in which events
   * have been deleted. This includes the summary marks, which cover all removed entities of a slice
   * together (see {@link #marksOfUnswept}), but not the {@link #removalMarks}. Deleted events that
   * still have keys are treated as if they had been swept, because {@link #events} omits them.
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
            // Each mark is stored twice: under SWEPT_EVENTS, where the key includes the offset, and
            // under DELETION_MARKS, where it does not. If two ids of a slice were swept at the same
            // time, both SWEPT_EVENTS keys remain, but DELETION_MARKS holds the offset that was
            // written last. That may be the lower offset, so add the higher one here.
            add.accept(mark);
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
   * Visits the {@linkplain RemovalMarks marks of removed entities} in the order of their slices.
   * Deleted events that still have keys are treated as if they had been swept, because {@link
   * #events} omits them. The stored marks are ordered by topic, so this method sorts them in
   * memory, a range of slices at a time.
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
    unorderedRemovalMarks(mark -> {
      if (minSlice <= mark.slice() && mark.slice() <= maxSlice) {
        marks.merge(mark, mark, HIGHER);
      }
    });
    return marks.values();
  }

  /**
   * Visits the stored removal marks, and then the marks computed for the events of removed entities
   * that still have keys. A partly swept removal can therefore yield two marks for the same topic.
   */
  private void unorderedRemovalMarks(Consumer<DeletionMark> visitor) {
    scan(Keys.REMOVAL_MARKS, (key, value) -> visitor.accept(RemovalMarks.decode(key, value)));
    scan(
        Keys.REMOVALS,
        (key, value) ->
            marksOfUnswept(Keys.idOfRemoval(key), Optional.of(EntityRemoval.decode(key, value)))
                .forEach(visitor));
  }

  /**
   * Returns the marks that a sweep would write for the deleted events of an id that still have
   * keys.
   *
   * <p>If a removal has deleted the events, a sweep records them twice. It writes removal marks,
   * which belong to that one removal. It also raises a <em>summary mark</em> for each topic. A
   * summary mark is a deletion mark that all removals in the slice share (see {@link
   * RemovalMarks#summaryOf}).
   *
   * @param removal if present, the result contains the removal marks of this removal. If empty, the
   *     result contains the deletion marks, including the summary marks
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

  /**
   * Returns the ranges of offsets up to {@code end} from which a query of the slice must not
   * resume. Such a range may have contained writes that were later discarded, for example by a
   * restore (see {@link OffsetGaps}).
   */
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
