package io.pekkoraft.tool.migration.cassandra;

import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.tool.migration.DiskTables;
import io.pekkoraft.tool.migration.EntityItem;
import io.pekkoraft.tool.migration.RowSource;
import io.pekkoraft.tool.migration.ScanContext;
import io.pekkoraft.tool.migration.SourceFindings;
import io.pekkoraft.tool.migration.SourceRow;
import io.pekkoraft.tool.migration.cassandra.CassandraTables.Table;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Reads the events and snapshots of pekko-persistence-cassandra, or of version 1.0 of Akka's
 * plugin, as the source of an import into this library's event store.
 *
 * <p>The source scans whole tables. Queries by persistence id would need a complete list of ids,
 * and the number of events per Cassandra partition with which the plugin was configured. If either
 * were wrong, the queries could silently return too few rows. The scanned rows are sorted by entity
 * on disk. A {@link CassandraHistory} then decides which events of each entity are kept, and the
 * {@link CassandraTimeline} assigns their offsets.
 */
public final class CassandraSource implements RowSource {
  private static final String UNREADABLE = "These rows are damaged. Repair or delete them.";
  private static final String NO_SNAPSHOTS =
      "Events were deleted, for example those of this id, but Cassandra has no snapshots."
          + " Snapshots in another store are not copied, so move them into the table first. If the"
          + " application takes no snapshots, pass --table snapshots= to confirm that.";

  /**
   * The value that replaces the sequence number in the sort key of a row of the plugin's metadata
   * table. Such a row records up to which sequence number an entity's events are deleted. This
   * value and {@link #SNAPSHOT} are negative, so that this row and the entity's snapshots sort
   * before its events.
   */
  private static final long DELETION = -2;

  private static final long SNAPSHOT = -1;

  private final CassandraTables tables;
  private final CassandraDecisions decisions;
  private final Map<String, UUID> givenOffsets;

  /**
   * The lines that tell the operator from which offset each projection continues, as computed by
   * the latest call of {@link #read}.
   */
  private final List<String> continuations = new ArrayList<>();

  /**
   * A counter that makes the sort keys unique. It counts down, so that an event's row in the
   * journal table sorts before its rows in {@code tag_views}, which are read earlier.
   */
  private long rowNumber;

  /**
   * Creates a source that reads the given tables.
   *
   * @param givenOffsets the offsets (time UUIDs) of projections that do not use Cassandra's offset
   *     table, keyed by {@code NAME/KEY} of the projection id
   */
  public CassandraSource(
      CassandraTables tables, CassandraDecisions decisions, Map<String, UUID> givenOffsets) {
    this.tables = tables;
    this.decisions = decisions;
    this.givenOffsets = givenOffsets;
  }

  @Override
  public String identity() {
    return tables.identity();
  }

  @Override
  public String server() {
    return tables.server();
  }

  /**
   * Reads the plugin's tables in this order: first {@code tag_views} (the copies of tagged events),
   * then the journal, then the metadata table (which records how far each entity's events are
   * deleted), and finally the snapshots.
   *
   * <p>A running application writes an event to the journal before it copies the event to {@code
   * tag_views}. It usually saves a snapshot before it records a deletion, and it records the
   * deletion before it removes the events from the journal. The tables are read in the opposite
   * order, because the application may still be writing. An event that was found in {@code
   * tag_views} is then normally also found in the journal, unless it was deleted. If an event is
   * missing from the journal because it was deleted, the metadata table normally shows that
   * deletion. A snapshot that the entity saved before the deletion is found too, if it still
   * exists.
   */
  @Override
  public void read(ScanContext scan, Consumer<SourceRow> rows) {
    var byEntity = scan.table("by-entity");
    readEvents(Table.TAG_VIEWS, byEntity, scan.findings());
    readEvents(Table.MESSAGES, byEntity, scan.findings());
    tables.scan(
        Table.METADATA,
        row ->
            byEntity.put(
                DiskTables.key(
                    row.getString("persistence_id"), DELETION, row.getLong("deleted_to")),
                new byte[0]));
    readSnapshots(byEntity, scan.findings(), rows);
    continuations.clear();
    var timeline = new CassandraTimeline(scan.table("timeline"), scan.findings(), readOffsets());
    joinHistories(byEntity, scan.findings(), timeline);
    continuations.addAll(timeline.end(decisions.dropsUnprojected(), rows));
  }

  private void readEvents(Table table, DiskTables.Table byEntity, SourceFindings findings) {
    tables.scan(
        table,
        row -> {
          if (row.isNull("sequence_nr")) {
            // Skip a row that is not an event. In a journal table of an old plugin version, a
            // Cassandra partition whose events were all deleted still returns one row for its
            // static column.
            return;
          }
          var id = row.getString("persistence_id");
          var number = row.getLong("sequence_nr");
          var time = TimeUuid.of(row.getUuid("timestamp"));
          var key = DiskTables.key(id, number, time.ticks(), time.node(), rowNumber--);
          try {
            var value = new RecordOutput().event(CassandraRows.event(row));
            byEntity.put(key, value.flag(table == Table.TAG_VIEWS).toArray());
          } catch (IOException e) {
            findings.obstacle(UNREADABLE, "Event " + number + " of " + id + " in " + table);
          }
        });
  }

  private void readSnapshots(
      DiskTables.Table byEntity, SourceFindings findings, Consumer<SourceRow> rows) {
    tables.scan(
        Table.SNAPSHOTS,
        row -> {
          var id = row.getString("persistence_id");
          var number = row.getLong("sequence_nr");
          byEntity.put(DiskTables.key(id, SNAPSHOT, number), new byte[0]);
          try {
            rows.accept(new SourceRow(id, new EntityItem.Snapshot(CassandraRows.snapshot(row)), 0));
          } catch (IOException e) {
            findings.obstacle(UNREADABLE, "Snapshot " + number + " of " + id);
          }
        });
  }

  private Map<String, TimeUuid> readOffsets() {
    var offsets = new HashMap<String, TimeUuid>();
    tables.scan(
        Table.OFFSET_STORE,
        row -> {
          var name = row.getString("projection_name") + "/" + row.getString("projection_key");
          if ("TBU".equals(row.getString("manifest"))) {
            offsets.put(name, TimeUuid.of(UUID.fromString(row.getString("offset"))));
          } else {
            continuations.add(
                name
                    + " has an offset that is not a time UUID, and that is therefore not"
                    + " translated: "
                    + row.getString("offset"));
          }
        });
    givenOffsets.forEach((name, offset) -> offsets.put(name, TimeUuid.of(offset)));
    return offsets;
  }

  private void joinHistories(
      DiskTables.Table byEntity, SourceFindings findings, CassandraTimeline timeline) {
    var history = new CassandraHistory("", decisions, findings, timeline);
    var withDeletion = Optional.<String>empty();
    var hasSnapshots = false;
    for (var entries = byEntity.entries().iterator(); entries.hasNext(); ) {
      var entry = entries.next();
      var key = entry.key();
      if (!DiskTables.textOf(key).equals(history.id())) {
        history.end();
        history = new CassandraHistory(DiskTables.textOf(key), decisions, findings, timeline);
      }
      if (entry.value().length > 0) {
        var time = new TimeUuid(DiskTables.numberOf(key, 1), DiskTables.numberOf(key, 2));
        var value = new RecordInput(entry.value());
        history.add(new CassandraHistory.Stored(time, value.event(), value.flag()));
      } else if (DiskTables.numberOf(key, 0) == DELETION) {
        history.deletedTo(DiskTables.numberOf(key, 1));
        if (DiskTables.numberOf(key, 1) > 0) {
          withDeletion = Optional.of(history.id());
        }
      } else {
        history.snapshotAt(DiskTables.numberOf(key, 1));
        hasSnapshots = true;
      }
    }
    history.end();
    // The application probably uses another snapshot store, without which its entities would
    // recover wrong states.
    if (!hasSnapshots && !tables.takesNoSnapshots()) {
      withDeletion.ifPresent(id -> findings.obstacle(NO_SNAPSHOTS, id));
    }
  }

  @Override
  public String continuation(ScanContext scan) {
    return "The replicated journal does not accept time UUIDs as offsets. Give each projection its"
        + " new offset with RaftProjection.withInitialOffset.\n"
        + "For a projection that is not listed below, run the command again with --offset,"
        + " before the application starts.\n"
        + String.join("\n", continuations);
  }

  @Override
  public void close() {
    tables.close();
  }
}
