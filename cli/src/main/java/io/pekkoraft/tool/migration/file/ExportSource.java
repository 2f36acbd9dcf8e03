package io.pekkoraft.tool.migration.file;

import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Clear;
import io.pekkoraft.internal.recovery.export.ExportLine;
import io.pekkoraft.internal.recovery.export.HistoryChecksum;
import io.pekkoraft.internal.store.DeletionMark;
import io.pekkoraft.tool.migration.CopyFailures;
import io.pekkoraft.tool.migration.RaftStorage;
import io.pekkoraft.tool.migration.RowSource;
import io.pekkoraft.tool.migration.ScanContext;
import io.pekkoraft.tool.migration.SourceFindings;
import io.pekkoraft.tool.migration.SourceRow;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Reads a full export of an event store (the JSON Lines file that {@code ctl export} writes), or
 * another file in the same format, as the source of an import. An instance is used for a single
 * run.
 *
 * <p>An export contains more than entities, and the user may have edited it, for example to rename
 * persistence ids. This class passes each line of the {@link ExportFile} to the class that handles
 * its type: {@link EntityLines}, {@link ProjectionLines} or {@link MissingHistory}. The last of
 * these collects the records that say where writes are missing, for example because events were
 * deleted or a restore from a backup has discarded them.
 *
 * <p>A projection that has read the original events would continue from its stored offset, and
 * would never see the edits before that offset. If the import detects that events or durable states
 * were edited or removed, it therefore omits the projections of the file.
 *
 * <p>The import writes the records of {@code MissingHistory} first, then the entities, and finally
 * the projections.
 */
public final class ExportSource implements RowSource {
  private static final String CONSEQUENCES =
      " You must reset each projection that stores its offset outside the event store, such as a"
          + " JdbcProjection. The import requires --accept-edits as confirmation.";
  private static final String EDITED =
      "Events or states were edited, beginning with those of this id." + CONSEQUENCES;
  private static final String REMOVED =
      "Entities, events or states were removed from this export, or their sequence numbers, offsets"
          + " or timestamps were changed."
          + CONSEQUENCES;
  private static final String UNCHECKED =
      "The last line of this export has lost its field `origin`, so the import can't tell whether"
          + " entities were removed. Copy that field from the original export. Otherwise, the file"
          + " counts as edited."
          + CONSEQUENCES;
  private static final String LEFT_OUT =
      "These projections are not imported, because of the edits. Each is rebuilt from the first"
          + " event, and repeats its side effects. The import requires --accept-edits as"
          + " confirmation.";

  private final Path file;
  private final Accepted accepted;

  private final Map<String, ProjectionLines> projections = new TreeMap<>();

  // The following four fields are initialized when the header line is read.
  private ExportLine.Header header;
  private MissingHistory missing;

  private OffsetAssignment offsets;
  private EntityLines entities;

  private long lastOffset;
  private boolean isEdited;

  /**
   * The consequences that the operator has confirmed.
   *
   * @param edits true if the projections, and the snapshots that cover an edit, may be left out
   * @param missingSnapshots true if an entity that the operator has written or edited may lack a
   *     snapshot that includes its deleted events
   */
  public record Accepted(boolean edits, boolean missingSnapshots) {}

  public ExportSource(Path file, Accepted accepted) {
    this.file = file.toAbsolutePath().normalize();
    this.accepted = accepted;
  }

  @Override
  public String identity() {
    return "the file " + file;
  }

  @Override
  public boolean mayChange() {
    return false;
  }

  @Override
  public boolean mayLackEntities() {
    return !projections.isEmpty() || header.offset() != 0;
  }

  @Override
  public boolean hasNativeOffsets() {
    return true;
  }

  @Override
  public void read(ScanContext scan, Consumer<SourceRow> rows) {
    var checksum = new HistoryChecksum();
    var end =
        ExportFile.read(
            file,
            (line, number) -> {
              checksum.add(line);
              add(line, number, scan, rows);
            });
    entities.finish(checksum.matches(end));
    lastOffset = offsets.finish();
    projections.values().forEach(ProjectionLines::finish);
    isEdited = entities.firstEdited().isPresent() || !checksum.matches(end);
    if (isEdited) {
      reportEdits(end, scan.findings());
    }
  }

  private void reportEdits(ExportLine.End end, SourceFindings findings) {
    var ofWholeFile = end.origin().isPresent() ? REMOVED : UNCHECKED;
    entities
        .firstEdited()
        .ifPresentOrElse(
            id -> findings.ambiguity(accepted.edits(), EDITED, id),
            () -> findings.ambiguity(accepted.edits(), ofWholeFile, file.toString()));
    projections.keySet().forEach(name -> findings.ambiguity(accepted.edits(), LEFT_OUT, name));
  }

  private void add(ExportLine line, long number, ScanContext scan, Consumer<SourceRow> rows) {
    switch (line) {
      case ExportLine.Header first -> begin(first, scan, rows);
      case ExportLine.Entity entity -> entities.add(entity, number);
      case ExportLine.Event event -> entities.add(event);
      case ExportLine.Snapshot snapshot -> entities.add(snapshot);
      case ExportLine.State state -> entities.add(state);
      case ExportLine.Projection it -> {
        var lines = new ProjectionLines(it, number, /* isExported= */ header.offset() != 0, scan);
        var earlier = projections.put(it.projection(), lines);
        CopyFailures.require(earlier == null, "An earlier projection has the same name.");
      }
      case ExportLine.Offset offset -> projection(offset.projection()).add(offset);
      case ExportLine.Skipped skip -> projection(skip.projection()).add(skip);
      case ExportLine.Row row -> projection(row.projection()).add(row);
      case ExportLine.DeletionMark mark ->
          missing.addDeletionMark(
              mark.slice(),
              mark.topic(),
              mark.offset().orElse(DeletionMark.UNKNOWN_OFFSET),
              mark.offset().isPresent() ? mark.removedAt() : 0);
      case ExportLine.RefusedOffset refused -> missing.addRefusedOffset(refused.offset());
      case ExportLine.End _ ->
          throw new IllegalStateException("ExportFile must not pass on the line of type `end`.");
    }
  }

  private void begin(ExportLine.Header first, ScanContext scan, Consumer<SourceRow> rows) {
    CopyFailures.require(
        first.format() == ExportLine.FORMAT,
        "This release reads only the format " + ExportLine.FORMAT + ".");
    CopyFailures.require(
        first.partial().isEmpty(),
        "A partial export can't be imported. Run `ctl export` without options that limit the"
            + " export, such as --tag or --after.");
    for (var gap : first.gaps()) {
      CopyFailures.require(
          0 <= gap.minSlice() && gap.minSlice() <= gap.maxSlice() && gap.maxSlice() < Slices.COUNT,
          "A gap needs a range of slices between 0 and 1023.");
    }
    header = first;
    missing = new MissingHistory(scan);
    offsets = new OffsetAssignment(header.offset(), scan, rows);
    entities = new EntityLines(header, offsets, missing, scan, accepted);
  }

  private ProjectionLines projection(String name) {
    CopyFailures.require(
        projections.containsKey(name),
        "This line must come after the line of type `projection` that declares its projection.");
    return projections.get(name);
  }

  @Override
  public void prepare(RaftStorage target) {
    missing.write(target, lastOffset, offsets.gapsBySlice(header.gaps()));
  }

  /**
   * Drops all projections from the target, where an earlier run of the import may have left them,
   * and stores the projections of the file. If an edit of the file's events or durable states has
   * been detected, each projection is stored with an empty state, so that it starts from the first
   * event (see {@link #markAsRebuilt}).
   */
  @Override
  public void complete(RaftStorage target, ScanContext scan) {
    for (var old : target.projections()) {
      target.ask(new Clear(old.name(), old.header().buildNumber(), /* drops= */ true));
    }
    if (isEdited) {
      projections.keySet().forEach(name -> markAsRebuilt(target, name));
    } else {
      projections.values().forEach(projection -> projection.write(target));
    }
  }

  /**
   * Stores an empty state for the projection, as a rebuild (a request to process all events again)
   * does. A projection that is unknown to the event store would start at the offset given to {@code
   * RaftProjection.withInitialOffset}, and would skip the earlier events. A rebuilt projection
   * ignores that offset.
   */
  private static void markAsRebuilt(RaftStorage target, String name) {
    var state = CompletionStages.await(target.projection(name).state(Optional.empty()));
    target.ask(new Clear(name, state.header().buildNumber(), /* drops= */ false));
  }

  @Override
  public String continuation(ScanContext scan) {
    if (header.offset() == 0 && lastOffset != 0) {
      return "The import has assigned new offsets. Reset each projection, or, if it had processed"
          + " everything, set its offset to "
          + lastOffset
          + ".";
    }
    return !isEdited
        ? "Projections continue from their stored offsets."
        : "No projection was imported, because the file was edited. Rebuild all projections: start"
            + " the application, and wait until `pekko-raft ctl projections` shows no lag. If"
            + " events were deleted, a projection begins only after `pekko-raft ctl rebuild NAME"
            + " --force`.";
  }
}
