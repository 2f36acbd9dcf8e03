package io.pekkoraft.tool.migration.file;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.recovery.export.ExportLine;
import io.pekkoraft.internal.recovery.export.LineOrigin;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.tool.migration.CopyFailures;
import io.pekkoraft.tool.migration.DiskTables;
import io.pekkoraft.tool.migration.EntityItem;
import io.pekkoraft.tool.migration.ScanContext;
import io.pekkoraft.tool.migration.SourceRow;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Converts the entity, event, snapshot and state lines of an export (the JSON Lines file that
 * {@code ctl export} writes) into rows for the import, and checks that each persistence id has one
 * complete history. It also looks for edits that were made to events or states after the export.
 * For this purpose, these lines are exported with an <em>origin</em> ({@link LineOrigin}), which
 * records their original id and tags, and a checksum of their bytes.
 *
 * <p>An edit may have dropped a line, or renamed only some of an entity's lines, and the entity
 * would then recover a wrong state. This class therefore tracks on disk which sequence number each
 * id has reached. For example, if an entity's line has {@code deletedTo} 40 and {@code
 * highestSequenceNr} 42, the events 41 and 42 must follow in that order, unless a line declares a
 * sequence number as unused.
 */
final class EntityLines {
  private final ExportLine.Header header;
  private final OffsetAssignment offsets;

  private final MissingHistory missing;
  private final DiskTables.Table histories;
  private final SnapshotLines snapshots;
  private Optional<String> firstEdited = Optional.empty();

  /**
   * The information that has been collected so far from the lines of one persistence id.
   *
   * @param exportedId the id with which the entity was exported, before any renaming
   * @param line the line number of the id's line of type {@code entity}, or 0 if there is no such
   *     line
   * @param highest the {@code highestSequenceNr} that the entity's line declares
   * @param listedAt the id's offset in the results of the query that lists all persistence ids. It
   *     is 0 if the file gives no such offset. It is also 0 if the id's first event has the same
   *     offset, because the store then derives the offset from that event
   * @param reached the sequence number of the last event that has been read, or {@code deletedTo}
   *     before the first event
   * @param mayHaveLackedSnapshot true if the entity's line has an origin, and that origin does not
   *     show that a snapshot included the deleted events
   */
  private record History(
      String exportedId,
      long line,
      EntityItem.Head head,
      long highest,
      long listedAt,
      long reached,
      boolean mayHaveLackedSnapshot,
      SnapshotLines.Events events) {
    static History decode(byte[] value) {
      var in = new RecordInput(value);
      return new History(
          in.text(),
          in.number(),
          (EntityItem.Head) EntityItem.read(in),
          in.number(),
          in.number(),
          in.number(),
          in.flag(),
          new SnapshotLines.Events(in.number(), in.number()));
    }

    byte[] encode() {
      var out = head.write(new RecordOutput().text(exportedId).number(line));
      out.number(highest).number(listedAt).number(reached).flag(mayHaveLackedSnapshot);
      return out.number(events.digests()).number(events.firstEdited()).toArray();
    }

    History with(ExportLine.Event event, boolean hasNewBytes) {
      return new History(
          exportedId,
          line,
          head,
          highest,
          event.offset() == listedAt ? 0 : listedAt,
          event.sequenceNr(),
          mayHaveLackedSnapshot,
          events.plus(event.sequenceNr(), event.origin(), hasNewBytes));
    }
  }

  EntityLines(
      ExportLine.Header header,
      OffsetAssignment offsets,
      MissingHistory missing,
      ScanContext scan,
      ExportSource.Accepted accepted) {

    this.header = header;
    this.offsets = offsets;

    this.missing = missing;
    this.histories = scan.table("histories");
    this.snapshots = new SnapshotLines(offsets, scan, accepted);
  }

  void add(ExportLine.Entity line, long number) {
    var id = qualified(line.namespace(), line.id());
    CopyFailures.require(
        histories.get(DiskTables.key(id)).isEmpty(),
        "Earlier lines have the id "
            + id
            + ". Two entities can't share an id, and the line of type `entity` must be the first of"
            + " its id.");
    CopyFailures.require(
        0 <= line.erasedAt() && line.erasedAt() <= line.deletedTo(),
        "`erasedAt` must be between 0 and `deletedTo`.");
    var head = new EntityItem.Head(line.deletedTo(), line.erasedAt(), !line.deleted());
    var exportedId = line.origin().map(LineOrigin::persistenceId).orElse(id);
    var history =
        new History(
            exportedId,
            number,
            head,
            line.highestSequenceNr(),
            line.offset(),
            line.deletedTo(),
            line.origin()
                .filter(it -> it.checksum().orElse(line.deletedTo()) == line.deletedTo())
                .isPresent(),
            SnapshotLines.Events.NONE);
    histories.put(DiskTables.key(id), history.encode());
    var now = new LineOrigin(id, List.of());
    noteEdit(id, !exportedId.equals(id));
    if (line.deletedTo() > 0) {
      line.origin()
          .ifPresentOrElse(
              origin -> missing.inheritMarks(origin, now), () -> missing.addDeletedEventsOf(id));
    }
  }

  /**
   * Returns the id of the first entity that was renamed, or that has a retagged, changed or
   * inserted event or state. Returns empty if no such edit was detected.
   */
  Optional<String> firstEdited() {
    return firstEdited;
  }

  private void noteEdit(String id, boolean isEdited) {
    if (isEdited && firstEdited.isEmpty()) {
      firstEdited = Optional.of(id);
    }
  }

  void add(ExportLine.Event line) {
    var id = qualified(line.namespace(), line.id());
    var history = historyOf(id, line.origin());
    CopyFailures.require(
        line.skipped() >= 0
            && line.sequenceNr() > history.reached
            && line.sequenceNr() - line.skipped() == history.reached + 1,
        "Event "
            + line.sequenceNr()
            + " of "
            + id
            + " does not follow number "
            + history.reached
            + ". A history must be complete and in order. Declare deleted events by `deletedTo`,"
            + " and unused numbers by `skipped`.");
    var isAdded = line.origin().isEmpty() && line.offset() == 0;
    var event =
        new EventRecord(
            line.sequenceNr(),
            millis(line.timestamp()),
            line.writer(),
            payloadOf(line.payload(), isAdded),
            line.adapterManifest(),
            line.metadata().map(it -> payloadOf(it, isAdded)),
            Set.copyOf(line.tags()));
    offsets.add(new SourceRow(id, new EntityItem.Event(event), line.offset()), history.exportedId);
    var values = Stream.concat(Stream.of(line.payload()), line.metadata().stream()).toList();
    var stored = Stream.concat(Stream.of(event.payload()), event.metadata().stream());
    var now = LineOrigin.of(id, line.tags(), stored);
    noteEdit(id, isEdited(line.origin(), now, line.offset(), values.stream()));
    var hasNewBytes =
        line.origin()
            .flatMap(LineOrigin::checksum)
            .map(exported -> !now.checksum().equals(Optional.of(exported)))
            .orElseGet(
                () -> line.origin().isEmpty() || values.stream().anyMatch(LinePayloads::isEdited));
    histories.put(DiskTables.key(id), history.with(line, hasNewBytes).encode());
    line.origin().ifPresent(origin -> missing.inheritMarks(origin, now));
  }

  void add(ExportLine.Snapshot line) {
    var id = qualified(line.namespace(), line.id());
    var history = historyOf(id, line.origin());
    CopyFailures.require(
        line.sequenceNr() >= history.head.erasedAt(),
        "The `sequenceNr` of a snapshot must not be negative, or lower than the entity's"
            + " `erasedAt`.");
    var snapshot =
        new SnapshotRecord(
            line.sequenceNr(),
            millis(line.timestamp()),
            payloadOf(line.payload()),
            line.metadata().map(this::payloadOf));
    snapshots.add(id, history.head, new EntityItem.Snapshot(snapshot), line.origin());
  }

  void add(ExportLine.State line) {
    var id = qualified(line.namespace(), line.id());
    var history = historyOf(id, line.origin());
    CopyFailures.require(
        line.revision() > 0
            && line.tags().size() <= 1
            && line.deleted() == line.payload().isEmpty(),
        "A state needs a revision from 1, at most one tag, and a payload unless it is deleted.");
    var tag = String.join("", line.tags());
    var time = millis(line.timestamp());
    var isAdded = line.origin().isEmpty() && line.offset() == 0;
    var payload = line.payload().map(it -> payloadOf(it, isAdded));
    EntityItem state =
        line.deleted()
            ? new EntityItem.DeletedState(line.revision(), time, tag)
            : new EntityItem.State(line.revision(), time, payload.get(), tag);
    offsets.add(new SourceRow(id, state, line.offset()), history.exportedId);
    var now = LineOrigin.of(id, line.tags(), payload.stream());
    noteEdit(id, isEdited(line.origin(), now, line.offset(), line.payload().stream()));
  }

  /**
   * Returns true if a line counts as edited.
   *
   * <p>An exported line has an origin. It is edited if its id, its tags or its bytes differ from
   * the origin, or if its offset has been removed. It is also edited if a payload has no {@code
   * base64} value (the stored bytes), because a user who changes a payload's JSON must remove that
   * value.
   *
   * <p>A line without an origin is treated as added by the user. It counts as an edit if it
   * specifies an offset, because the exported projections may already have passed that offset and
   * would miss the line. This rule does not apply if the file's header lacks the offset of the last
   * write, which may be the case if the file was written by other means than {@code ctl export}.
   */
  private boolean isEdited(
      Optional<LineOrigin> origin, LineOrigin now, long offset, Stream<ExportLine.Value> values) {
    return origin.isPresent()
        ? !origin.get().matches(now) || offset == 0 || values.anyMatch(LinePayloads::isEdited)
        : offset != 0 && header.offset() != 0;
  }

  private Payload payloadOf(ExportLine.Value value) {
    return payloadOf(value, /* isAdded= */ false);
  }

  private Payload payloadOf(ExportLine.Value value, boolean isAdded) {
    return LinePayloads.of(value, /* isExported= */ header.offset() != 0 && !isAdded);
  }

  private static String qualified(String namespace, String id) {
    CopyFailures.require(!id.isEmpty(), "The line needs an `id`.");
    return Namespace.named(namespace).qualify(id);
  }

  private History historyOf(String id, Optional<LineOrigin> origin) {
    var history =
        histories
            .get(DiskTables.key(id))
            .map(History::decode)
            .orElseGet(() ->
                new History(
                    id, 0, EntityItem.Head.PLAIN, 0, 0, 0, false, SnapshotLines.Events.NONE));
    CopyFailures.require(
        origin.isEmpty()
            || history.line != 0 && history.exportedId.equals(origin.get().persistenceId()),
        "The entity's line of type `entity` is missing, or has an id other than "
            + id
            + ". Rename all lines of an entity alike, and keep their order.");
    return history;
  }

  /**
   * Returns the timestamp of a line in milliseconds since 1970, or the header's timestamp if the
   * line has no timestamp. The value 0 is rejected, because the event store would replace it with
   * the time of the import.
   */
  private long millis(Optional<Instant> timestamp) {
    long millis = timestamp.or(header::timestamp).map(Instant::toEpochMilli).orElse(0L);
    CopyFailures.require(
        millis != 0, "The line, or else the header, needs a `timestamp` other than 0.");
    return millis;
  }

  void finish(boolean isFileComplete) {
    histories
        .entries()
        .forEach(entry -> {
          var history = History.decode(entry.value());
          if (history.line != 0) {
            ExportFile.atLine(
                history.line,
                () -> finish(DiskTables.textOf(entry.key()), history, isFileComplete));
          }
        });
  }

  private void finish(String id, History history, boolean isFileComplete) {
    CopyFailures.require(
        history.reached == history.highest,
        "The events of "
            + id
            + " end at "
            + history.reached
            + ", but `highestSequenceNr` is "
            + history.highest
            + ".");
    snapshots.finish(
        id, history.head, history.events, history.mayHaveLackedSnapshot, isFileComplete);
    // Emit the entity's head record (its sequence numbers) only if the store cannot derive it from
    // the events: if something was deleted, if the entity has no events, or if the query for
    // persistence ids lists it at an offset other than that of an event. For most entities, this
    // saves a write.
    if (!history.head.equals(EntityItem.Head.PLAIN)
        || history.highest == 0
        || history.listedAt != 0) {
      offsets.add(new SourceRow(id, history.head, history.listedAt), history.exportedId);
    }
  }
}
