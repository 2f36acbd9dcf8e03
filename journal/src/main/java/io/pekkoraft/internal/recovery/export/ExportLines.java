package io.pekkoraft.internal.recovery.export;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.core.common.values.KeyType;
import io.pekkoraft.internal.projection.rules.ProjectionContent;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.RowKeys;
import io.pekkoraft.internal.projection.state.SliceOwnership;
import io.pekkoraft.internal.projection.state.ViewState;
import io.pekkoraft.internal.recovery.export.ExportLine.Selection;
import io.pekkoraft.internal.recovery.export.ExportLine.Value;
import io.pekkoraft.internal.store.DeletionMark;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.ImportRequests.OffsetRange;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.internal.store.StateRecord;
import io.pekkoraft.internal.store.schema.EntityHead;
import io.pekkoraft.internal.store.schema.GroupContent;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.DoubleConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Converts the content of the event groups (the Raft groups that store the event store's entities)
 * into the lines of one export, on behalf of {@link Exporter}.
 *
 * <p>An offset is the position of a write in the order of all writes to the event store. An
 * <em>incremental</em> export contains only the writes after a given offset. A <em>full</em> export
 * is neither incremental nor filtered by {@link Namespace}, persistence id prefix or tag.
 *
 * <p>The header comes first, followed by the selected entities, events, snapshots and durable
 * states. A full export continues with the projections, the deletion markers and the refused
 * offsets. The last line states the number of lines between the header and itself.
 *
 * <p>A deletion marker lets a projection detect that it has missed deleted events. A refused offset
 * is a single offset from which a query has tried to resume without success, for example because a
 * restore from a backup had discarded the write with that offset. Such an offset may lie outside
 * the ranges that the header lists as invalid (see {@link #gaps}), so it is exported separately in
 * order to remain refused.
 */
final class ExportLines {
  private final Selection selection;
  private final long next;
  private final Consumer<ExportLine> out;
  private final HistoryChecksum checksum = new HistoryChecksum();
  private long count;
  private int lastSlice = -1;

  /**
   * Creates the converter for one export.
   *
   * @param next the offset after which the next incremental export continues. The data that is
   *     being exported contains every write up to this offset, and may contain some of the later
   *     writes
   */
  ExportLines(Selection selection, long next, Consumer<ExportLine> out) {
    this.selection = selection;
    this.next = next;
    this.out = out;
  }

  /**
   * Writes all lines of the export. Each section of the export is written in a separate pass over
   * the groups, so that the order of the lines does not depend on the number of event groups.
   */
  void write(Instant time, Supplier<Stream<GroupContent>> groups, DoubleConsumer progress) {
    var last = groups.get().mapToLong(GroupContent::lastOffset).max().orElseThrow();
    var partial = Optional.of(selection).filter(Selection::isPartial);
    var gaps = partial.isEmpty() ? gaps(groups, last) : List.<ExportLine.Gap>of();
    out.accept(
        new ExportLine.Header(ExportLine.FORMAT, Optional.of(time), last, next, partial, gaps));
    groups
        .get()
        .forEach(group ->
            group.heads((id, head) -> {
              reportSlice(id, progress);
              new OfId(id).write(head, group);
            }));
    if (partial.isEmpty()) {
      groups
          .get()
          .map(group -> new ProjectionContent(group.handle()))
          .forEach(group -> group.projections().forEach(it -> projection(it, group)));
      groups.get().forEach(it -> it.deletionMarks(this::addMark));
      groups.get().forEach(it -> it.removalMarks(this::addMark));
      groups
          .get()
          .forEach(it -> it.refusedOffsets(offset -> add(new ExportLine.RefusedOffset(offset))));
    }
    out.accept(
        new ExportLine.End(count, Optional.of(checksum.value()).filter(_ -> partial.isEmpty())));
  }

  /**
   * Reports the progress of the export. Entities are exported in the order of their slices, so the
   * slice of {@code id} indicates which fraction is done.
   */
  private void reportSlice(String id, DoubleConsumer progress) {
    var slice = Slices.sliceOf(id);
    if (slice != lastSlice) {
      lastSlice = slice;
      progress.accept((double) slice / Slices.COUNT);
    }
  }

  /**
   * Returns the offset ranges from which no query of a slice may resume. The slice has no writes in
   * such a range, for example because a restore from a backup has discarded them. Equal ranges of
   * adjacent slices are merged into one {@link ExportLine.Gap}.
   */
  private static List<ExportLine.Gap> gaps(Supplier<Stream<GroupContent>> groups, long end) {
    var gaps = new ArrayList<ExportLine.Gap>();
    var latest = new LinkedHashMap<OffsetRange, ExportLine.Gap>();
    var count = (int) groups.get().count();
    var rest = groups.get().iterator();
    var slice = 0;
    for (var index = 0; index < count; index++) {
      var group = rest.next();
      for (; slice < Slices.firstSliceOf(index + 1, count); slice++) {
        for (var range : group.gaps(slice, end)) {
          var before = latest.get(range);
          var minSlice = slice;
          if (before != null && before.maxSlice() == slice - 1) {
            minSlice = before.minSlice();
          } else if (before != null) {
            gaps.add(before);
          }
          latest.put(range, new ExportLine.Gap(range.after(), range.to(), minSlice, slice));
        }
      }
    }
    gaps.addAll(latest.values());
    return gaps;
  }

  private void addMark(DeletionMark mark) {
    add(
        new ExportLine.DeletionMark(
            mark.slice(), mark.topic(), Optional.of(mark.offset()), mark.removedAt()));
  }

  private void add(ExportLine line) {
    out.accept(line);
    checksum.add(line);
    count++;
  }

  private boolean isSelected(long offset, Collection<String> tags) {
    return offset > selection.after().orElse(0L)
        && selection.tag().map(tags::contains).orElse(true);
  }

  /**
   * Returns true if an event belongs in the export. An incremental export omits events above {@link
   * #next}, because the next incremental export would export them again. Durable states have no
   * such limit, because a state that changes continuously would then never be exported.
   */
  private boolean isSelectedEvent(long offset, Collection<String> tags) {
    return isSelected(offset, tags) && (selection.after().isEmpty() || offset <= next);
  }

  private static Optional<Instant> time(long millis) {
    return Optional.of(Instant.ofEpochMilli(millis));
  }

  /** Writes the lines of one persistence id. */
  private final class OfId {
    private final String qualified;
    private final String namespace;
    private final String id;
    private long eventDigests;

    OfId(String qualified) {
      this.qualified = qualified;
      this.namespace = Namespace.of(qualified).name();
      this.id = Namespace.local(qualified);
    }

    void write(EntityHead head, GroupContent group) {
      if (!selection.namespace().orElse(namespace).equals(namespace)
          || !id.startsWith(selection.prefix().orElse(""))) {
        return;
      }
      var isWhole = selection.tag().isEmpty() && selection.after().isEmpty();
      if (isWhole) {
        add(
            new ExportLine.Entity(
                namespace,
                id,
                head.highest(),
                head.deletedTo(),
                head.erasedAt(),
                !head.exists(),
                head.firstOffset(),
                Optional.of(
                    new LineOrigin(qualified, List.of(), deletedWithoutSnapshot(head, group)))));
      }
      if (selection.after().filter(after -> group.endsBy(qualified, head, after)).isEmpty()) {
        group.events(qualified, head, ExportLines.this::isSelectedEvent, this::event);
      }
      if (isWhole) {
        group.snapshots(qualified, head, this::snapshot);
      }
      group.state(qualified, head, this::state);
    }

    private void event(EventRecord event, long offset, long skipped) {
      var tags = event.tags().stream().sorted().toList();
      var values = Stream.concat(Stream.of(event.payload()), event.metadata().stream());
      var origin = LineOrigin.of(qualified, tags, values);
      eventDigests += origin.eventDigest(event.sequenceNr());
      add(
          new ExportLine.Event(
              namespace,
              id,
              event.sequenceNr(),
              skipped,
              offset,
              time(event.timestamp()),
              tags,
              Value.of(event.payload()),
              event.metadata().map(Value::of),
              event.adapterManifest(),
              event.writer(),
              Optional.of(origin)));
    }

    private void snapshot(SnapshotRecord snapshot) {
      add(
          new ExportLine.Snapshot(
              namespace,
              id,
              snapshot.sequenceNr(),
              time(snapshot.timestamp()),
              Value.of(snapshot.payload()),
              snapshot.metadata().map(Value::of),
              Optional.of(new LineOrigin(qualified, List.of(), Optional.of(eventDigests)))));
    }

    private void state(StateRecord state, long offset) {
      var tags = state.tag().isEmpty() ? List.<String>of() : List.of(state.tag());
      if (isSelected(offset, tags)) {
        add(
            new ExportLine.State(
                namespace,
                id,
                state.revision(),
                offset,
                time(state.timestamp()),
                tags,
                state.payload().isEmpty(),
                state.payload().map(Value::of),
                Optional.of(LineOrigin.of(qualified, tags, state.payload().stream()))));
      }
    }

    /** Returns the last value of an entity's {@link LineOrigin}. */
    private Optional<Long> deletedWithoutSnapshot(EntityHead head, GroupContent group) {
      if (head.deletedTo() <= head.erasedAt()) {
        return Optional.empty();
      }
      var numbers = new ArrayList<Long>();
      group.snapshots(qualified, head, snapshot -> numbers.add(snapshot.sequenceNr()));
      return Optional.of(
          numbers.stream().anyMatch(it -> it >= head.deletedTo()) ? 0 : head.deletedTo());
    }
  }

  private void projection(ProjectionState state, ProjectionContent group) {
    var name = state.name();
    var instances = state.instances().stream().map(it -> instance(it, state)).toList();
    var view = state.view().map(ExportLines::view);
    var header = state.header();
    var unlisted = state.skips().count() - state.skips().listed();
    add(
        new ExportLine.Projection(
            name,
            header.origin(),
            header.pause().isPaused(),
            instances,
            view,
            unlisted,
            state.gap().acceptedTo(),
            state.gap().isMissed(),
            state.formerSources(),
            state.gap().starts().stream()
                .map(it -> new ExportLine.Share(it.source(), it.offset()))
                .toList(),
            state.gap().rejections()));
    for (var it : group.skips(state)) {
      var time = Instant.ofEpochMilli(it.at());
      add(
          new ExportLine.Skipped(
              name, it.instance(), it.offset(), it.reason(), it.cause(), time, it.event()));
    }
    for (var it : state.offsets()) {
      add(new ExportLine.Offset(name, it.key(), it.isOfPartition(), it.value().map(Value::of)));
    }
    var hasIndexes = state.view().filter(it -> it.indexes().mayHaveEntries()).isPresent();
    var keyTypes = new HashMap<String, KeyType>();
    state
        .view()
        .ifPresent(all ->
            all.tables().forEach(it -> keyTypes.put(it.name(), KeyType.parse(it.keyType()))));
    group.rows(
        state,
        row -> {
          var table = RowKeys.tableOf(row.key());
          var key = keyTypes.get(table).decode(RowKeys.keyInTable(row.key()));
          add(
              new ExportLine.Row(
                  name,
                  Optional.of(table).filter(it -> !it.equals(RowKeys.UNNAMED)),
                  key.stream().map(Object::toString).toList(),
                  Value.of(row.value().orElseThrow()),
                  Optional.of(row).filter(it -> hasIndexes).map(RowOrigin::of),
                  Optional.empty()));
        });
  }

  private static ExportLine.Instance instance(
      ProjectionState.Instance instance, ProjectionState state) {
    var pause = state.pauseOf(Optional.of(instance.key()));
    var shares =
        Optional.of(instance.ownership().shares())
            .filter(it -> !it.equals(SliceOwnership.of(instance.sources()).shares()))
            .map(all ->
                all.stream().map(it -> new ExportLine.Share(it.feed(), it.after())).toList());
    return new ExportLine.Instance(
        instance.key(), pause.isPaused(), instance.sources(), shares, instance.isGivenUp());
  }

  private static ExportLine.View view(ViewState view) {
    var indexes = view.indexes();
    var backfillFrom = indexes.backfillFrom().isPresent();
    var release =
        Optional.of(view.newest())
            .filter(it -> !it.equals(ViewState.Release.NONE))
            .map(it -> new ExportLine.Release(it.version(), it.shape()));
    var tables =
        view.tables().stream()
            .map(it -> new ExportLine.Table(it.name(), it.keyType(), it.lacksEvents()));
    var unlessPlain = Optional.of(tables.toList()).filter(it -> !it.equals(ExportLine.Table.PLAIN));
    return new ExportLine.View(
        view.rows(), indexes.declared(), indexes.complete(), backfillFrom, release, unlessPlain);
  }
}
