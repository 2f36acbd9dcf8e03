package io.pekkoraft.tool.migration.file;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.values.KeyType;
import io.pekkoraft.internal.projection.state.ProjectionGap;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ImportProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Outcome;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowChange;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Transaction;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.Header;
import io.pekkoraft.internal.projection.state.ProjectionState.Instance;
import io.pekkoraft.internal.projection.state.ProjectionState.Pause;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.RowKeys;
import io.pekkoraft.internal.projection.state.SkipRecord;
import io.pekkoraft.internal.projection.state.SkipSummary;
import io.pekkoraft.internal.projection.state.ViewState;
import io.pekkoraft.internal.projection.state.ViewState.Indexes;
import io.pekkoraft.internal.projection.state.ViewState.Release;
import io.pekkoraft.internal.projection.state.ViewState.Reservation;
import io.pekkoraft.internal.recovery.export.ExportLine;
import io.pekkoraft.internal.store.Feed.Share;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.tool.migration.CopyFailures;
import io.pekkoraft.tool.migration.DiskTables;
import io.pekkoraft.tool.migration.RaftStorage;
import io.pekkoraft.tool.migration.ScanContext;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Collects the lines of one projection from an export file, and stores the projection in the target
 * (the event store into which the file is imported). This includes its offsets, its records of
 * skipped events (events that it has passed without processing them), and the rows of its view (the
 * tables that the projection maintains in the event store).
 *
 * <p>If the import detects that a user has edited an event or a durable state anywhere in the file,
 * no projection is imported, because a projection would continue from its stored offset and never
 * see the edits before that offset. The rows of the view are therefore buffered on disk until the
 * whole file has been read, and are written after the entities.
 */
final class ProjectionLines {
  private static final int COMMIT_BYTES = 128 << 10;

  private final ExportLine.Projection line;
  private final long number;
  private final boolean isExported;
  private final Map<Map.Entry<String, Boolean>, StoredOffset> offsets = new HashMap<>();
  private final List<SkipRecord> skips = new ArrayList<>();
  private final Map<String, KeyType> keyTypes = new HashMap<>();
  private final DiskTables.Table rows;
  private final List<Instance> instances;
  private long rowCount;
  private boolean lacksIndexKeys;

  /**
   * Starts to collect a projection from its line of type {@code projection}.
   *
   * @param number the line number of that line in the file
   */
  ProjectionLines(ExportLine.Projection line, long number, boolean isExported, ScanContext scan) {
    CopyFailures.require(!line.projection().isEmpty(), "The line needs a `projection`.");
    this.line = line;
    this.number = number;
    this.isExported = isExported;
    this.rows = scan.table("rows-" + number);
    this.instances = line.instances().stream().map(ProjectionLines::instanceOf).toList();
    for (var table : tables()) {
      CopyFailures.require(table.name().matches("[\\w.-]{0,64}"), "A table has an invalid `name`.");
      var earlier = keyTypes.put(table.name(), KeyType.parse(table.keyType()));
      CopyFailures.require(earlier == null, "Two tables of the view have the same name.");
    }
  }

  /**
   * Converts the exported state of one projection instance (the part of a projection that has one
   * {@code ProjectionId}).
   *
   * <p>The event store keeps the latest request to pause or resume, both for the whole projection
   * and for each instance. The later of the two requests applies, which is the one with the higher
   * {@link Pause#at} (its position in the order of all writes). For an instance, an export records
   * only whether it is paused as a result, so the instance's request must count as the later one.
   * It therefore gets the artificial position 2, and {@link #write} gives the projection's request
   * the position 1.
   */
  private static Instance instanceOf(ExportLine.Instance line) {
    var instance =
        new Instance(line.key(), new Pause(line.paused(), 2), line.sources())
            .withGivenUp(line.retired());
    return line.shares()
        .map(all -> all.stream().map(it -> new Share(it.source(), it.after())).toList())
        .map(instance::withShares)
        .orElse(instance);
  }

  void add(ExportLine.Offset offset) {
    var stored =
        StoredOffset.initial(offset.key(), offset.partition())
            .next(0, offset.payload().map(it -> LinePayloads.of(it, isExported)));
    var earlier = offsets.put(Map.entry(offset.key(), offset.partition()), stored);
    CopyFailures.require(earlier == null, "An earlier offset of the projection has the same key.");
  }

  void add(ExportLine.Skipped skip) {
    CopyFailures.require(
        skip.reason() != null && skip.timestamp() != null,
        "The line needs a `reason` and a `timestamp`.");
    var at = skip.timestamp().toEpochMilli();
    skips.add(
        new SkipRecord(skip.key(), skip.offset(), skip.reason(), skip.cause(), at, skip.event()));
  }

  void add(ExportLine.Row row) {
    var key = DiskTables.key(storedKeyOf(row));
    CopyFailures.require(rows.get(key).isEmpty(), "An earlier row of the view has the same key.");
    var payload = LinePayloads.of(row.payload(), isExported);
    var indexKeys = row.origin().flatMap(it -> it.indexKeysOf(payload));
    if (row.indexKeys().isPresent() && !LinePayloads.isEdited(row.payload())) {
      indexKeys = Optional.of(row.indexKeys().get().stream().map(Bytes::wrap).toList());
    }
    var value = new RecordOutput().payload(payload);
    rows.put(key, value.list(indexKeys.orElse(List.of()), RecordOutput::bytes).toArray());
    rowCount++;
    lacksIndexKeys |= indexKeys.isEmpty();
  }

  private String storedKeyOf(ExportLine.Row row) {
    var table = row.table().orElse(RowKeys.UNNAMED);
    CopyFailures.require(
        keyTypes.containsKey(table),
        "The row's `table` is not listed in the `tables` of its view.");
    CopyFailures.require(
        row.key() != null && row.key().stream().allMatch(Objects::nonNull),
        "The line needs a `key`.");
    return RowKeys.of(table, keyTypes.get(table).parseAndEncode(row.key()));
  }

  private List<ExportLine.Table> tables() {
    return line.view().flatMap(ExportLine.View::tables).orElse(ExportLine.Table.PLAIN);
  }

  private ViewState emptyView(ExportLine.View view) {
    var state = ViewState.EMPTY.withIndexes(indexesOf(view)).withNewest(release());
    for (var table : tables()) {
      var keyType = keyTypes.get(table.name()).toString();
      state = state.with(new ViewState.Table(table.name(), keyType, table.lacksEvents(), 0, 0));
    }
    return state;
  }

  void finish() {
    long expected = line.view().map(ExportLine.View::rows).orElse(0L);
    ExportFile.atLine(
        number,
        () ->
            CopyFailures.require(
                rowCount == expected,
                "The view has " + expected + " rows, but the file has " + rowCount + "."));
  }

  /** Stores the projection in the target, which must not contain the projection yet. */
  void write(RaftStorage target) {
    var stored = target.projection(line.projection());
    var buildNumber = CompletionStages.await(stored.state(Optional.empty())).header().buildNumber();

    var header = new Header(buildNumber, line.start(), new Pause(line.paused(), 1));
    var view = line.view().map(this::emptyView);
    target.ask(
        new ImportProjection(
            new ProjectionState(
                line.projection(),
                header,
                view,
                instances,
                List.copyOf(offsets.values()),
                SkipSummary.NONE.plusUnlisted(line.unlistedSkips()),
                gap(),
                line.formerSources(),
                Optional.empty())));
    for (var skip : skips) {
      var commit =
          new Commit(line.projection(), buildNumber, List.of(), Optional.empty(), List.of(skip));
      CopyFailures.require(
          target.ask(commit) == Outcome.COMMITTED,
          "The record of a skipped event of projection " + line.projection() + " can't be stored.");
    }
    for (var rest = rows.entries().map(ProjectionLines::changeOf).iterator(); rest.hasNext(); ) {
      var changes = new ArrayList<RowChange>();
      for (var bytes = 0; bytes < COMMIT_BYTES && rest.hasNext(); ) {
        var change = rest.next();
        changes.add(change);
        bytes += change.bytes();
      }
      commit(target, buildNumber, changes);
    }
  }

  private ProjectionGap gap() {
    var gap =
        new ProjectionGap(line.gapAcceptedTo(), line.missedEvents())
            .withRejections(line.rejections());
    for (var start : line.sourceStarts()) {
      gap = gap.withStart(new ProjectionGap.Start(start.source(), start.after()));
    }
    return gap;
  }

  /**
   * Returns the state of the view's indexes. If the index keys of any row are unknown, for example
   * because the row was edited, all indexes are marked as incomplete. Only the application can
   * compute these keys, which it does in a backfill, a pass that adds the existing rows to the
   * indexes.
   */
  private Indexes indexesOf(ExportLine.View view) {
    var complete = lacksIndexKeys ? List.<String>of() : view.completeIndexes();
    var needsBackfill = view.backfilling() || !complete.equals(view.indexes());
    return new Indexes(
        view.indexes(), complete, Optional.of(Bytes.EMPTY).filter(it -> needsBackfill), 0);
  }

  /**
   * Returns the release of the application that the export records as the newest for the view, or
   * {@code Release.NONE} if it records none. The application gives its view a version number, which
   * is stored with each row so that an older release does not overwrite newer rows. An export does
   * not record a version for each row, so all rows are imported with the version of the returned
   * release.
   */
  private Release release() {
    return line.view()
        .flatMap(ExportLine.View::release)
        .map(it -> new Release(it.version(), it.shape()))
        .orElse(Release.NONE);
  }

  private static RowChange changeOf(DiskTables.Entry row) {
    var in = new RecordInput(row.value());
    return new RowChange(
        DiskTables.textOf(row.key()), Optional.of(in.payload()), in.list(RecordInput::bytes));
  }

  private void commit(RaftStorage target, long buildNumber, List<RowChange> changes) {
    var indexes = line.view().orElseThrow().indexes();
    var transaction =
        new Transaction(
            Optional.empty(),
            indexes,
            List.of(),
            List.of(),
            changes,
            new Reservation(0, 0, 0, 0),
            release().version());
    var outcome =
        target.ask(new Commit(line.projection(), buildNumber, List.of(), Optional.of(transaction)));
    if (outcome == Outcome.TOO_LARGE) {
      CopyFailures.require(
          changes.size() > 1,
          "A row of view "
              + line.projection()
              + " is too large. Raise pekko-raft.proposals.max-command-size.");
      commit(target, buildNumber, changes.subList(0, changes.size() / 2));
      commit(target, buildNumber, changes.subList(changes.size() / 2, changes.size()));
    } else {
      CopyFailures.require(
          outcome == Outcome.COMMITTED,
          "Another process has changed view " + line.projection() + ".");
    }
  }
}
