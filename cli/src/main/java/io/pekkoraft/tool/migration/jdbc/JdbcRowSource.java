package io.pekkoraft.tool.migration.jdbc;

import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.tool.migration.CopyFailures;
import io.pekkoraft.tool.migration.EntityItem;
import io.pekkoraft.tool.migration.Fingerprint.Part;
import io.pekkoraft.tool.migration.PekkoEnvelopes;
import io.pekkoraft.tool.migration.RowRules;
import io.pekkoraft.tool.migration.RowSource;
import io.pekkoraft.tool.migration.ScanContext;
import io.pekkoraft.tool.migration.SourceFindings;
import io.pekkoraft.tool.migration.SourceRow;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the tables of pekko-persistence-jdbc as the source of an import into this library's event
 * store. An import may consist of several runs, and this source fetches all rows in each run.
 *
 * <p>The incremental {@link JdbcSource} instead lets the database examine the rows and find the
 * changes. That does not work in two cases, in which this source is used. In MySQL and MariaDB, the
 * rows have no version that would reveal a change. The plugin's legacy schema stores serialized
 * blobs, which the database cannot look into.
 *
 * <p>With its usual collations, MySQL treats names such as {@code bob} and {@code Bob} as equal,
 * whereas the event store compares names exactly. If a name is stored in several spellings, the
 * operator therefore chooses one spelling, and the import uses it for the events and snapshots with
 * that name (see {@link NameSpellings}).
 *
 * @param tagSeparator the separator between the tags of an event in the legacy schema, or the empty
 *     string if the operator has not specified it
 * @param ids the spellings that the operator has chosen for persistence ids
 * @param tags the spellings that the operator has chosen for tags
 */
public record JdbcRowSource(
    JdbcTables tables, String tagSeparator, Set<String> ids, Set<String> tags)
    implements RowSource {
  private static final int FETCH_EVENTS = 256;

  /**
   * The fetch size for snapshots and durable states. It is small, because these rows may be large.
   */
  private static final int FETCH_OTHERS = 8;

  @Override
  public void read(ScanContext scan, Consumer<SourceRow> rows) {
    tables.check(scan.findings());
    var reading = new Reading(scan.findings(), rows);
    tables.parts().forEach(reading::read);
  }

  private final class Reading {
    private final SourceFindings findings;
    private final Consumer<SourceRow> rows;
    private final Map<String, String> renamedIds;
    private final Map<String, String> renamedTags;

    Reading(SourceFindings findings, Consumer<SourceRow> rows) {
      this.findings = findings;
      this.rows = rows;
      var ofEntities = Stream.of(Part.EVENTS, Part.SNAPSHOTS).map(tables.parts()::get);
      this.renamedIds =
          spellings(ofEntities.filter(Objects::nonNull), "persistence_id", "--merge-id")
              .resolve(ids, findings);
      this.renamedTags =
          spellings(tables.tags().stream(), "tag", "--merge-tag").resolve(tags, findings);
    }

    private NameSpellings spellings(Stream<String> in, String column, String option) {
      var database = tables.database();
      return new NameSpellings(
          database, database.isMySql() ? in.toList() : List.of(), column, option);
    }

    void read(Part part, String table) {
      var hexTags =
          tables.database().isMySql()
              ? "group_concat(hex(CONVERT(tag USING utf8mb4)))"
              : "string_agg(encode(convert_to(tag, 'UTF8'), 'hex'), ',')";
      var tagColumn =
          tables
              .tags()
              .filter(any -> part == Part.EVENTS)
              .map(name ->
                  JdbcDatabase.sql(
                      "(SELECT %s FROM %s t WHERE %s)",
                      hexTags, name, tables.tagKey().condition()));
      tables.database().stream(
          "SELECT r.*, " + tagColumn.orElse("NULL") + " AS hex_tags FROM " + table + " r",
          part == Part.EVENTS ? FETCH_EVENTS : FETCH_OTHERS,
          row -> visit(part, row));
    }

    private void visit(Part part, ResultSet row) throws SQLException {
      var stored = row.getString("persistence_id");
      var id = renamedIds.getOrDefault(stored, stored);
      try {
        rows.accept(
            switch (part) {
              case EVENTS -> new SourceRow(id, event(row), row.getLong("ordering"));
              case SNAPSHOTS -> new SourceRow(id, new EntityItem.Snapshot(snapshot(row)), 0);
              case STATE ->
                  new SourceRow(stored, JdbcRows.state(row), row.getLong("global_offset"));
            });
      } catch (IOException e) {
        var outline = new RowRules.Outline(part, stored, row.getLong("sequence_number"), 0, 0);
        findings.obstacle(
            "A blob is not what the plugin's legacy DAO writes. Correct or delete the row.",
            outline.name() + ": " + e.getMessage());
      }
    }

    private EntityItem event(ResultSet row) throws SQLException, IOException {
      var number = row.getLong("sequence_number");
      // Check the column "deleted" before decoding the event. When the plugin marks an event as
      // deleted, it changes no other column, so a blob of the legacy schema would still decode as a
      // live event.
      if (row.getBoolean("deleted")) {
        return new EntityItem.Deletion(number);
      } else if (!tables.isLegacy(Part.EVENTS)) {
        return new EntityItem.Event(JdbcRows.event(row, tagsOf(row.getString("hex_tags"))));
      }
      var event = PekkoEnvelopes.event(row.getBytes("message"), legacyTags(row.getString("tags")));
      if (event.sequenceNr() != number) {
        throw new IOException("The blob has the sequence number " + event.sequenceNr() + ".");
      }
      return new EntityItem.Event(event);
    }

    private Set<String> tagsOf(@Nullable String hexTags) {
      return Stream.ofNullable(hexTags)
          .flatMap(joined -> Stream.of(joined.split(",", -1)))
          .map(hex -> new String(HexFormat.of().parseHex(hex), StandardCharsets.UTF_8))
          .map(tag -> renamedTags.getOrDefault(tag, tag))
          .collect(Collectors.toSet());
    }

    /**
     * Splits the tags of an event in the legacy schema. Unlike in {@link #tagsOf}, spellings that
     * MySQL treats as equal are not merged here, because the plugin compares these tags in the JVM,
     * where the database's collation does not apply.
     */
    private Set<String> legacyTags(@Nullable String joined) {
      if (joined == null) {
        return Set.of();
      }
      CopyFailures.require(
          !tagSeparator.isEmpty(),
          "The legacy schema joins the tags of an event into one column. Pass the value of the"
              + " plugin's setting tagSeparator to --tag-separator. Its default is a comma.");
      return Set.copyOf(List.of(joined.split(Pattern.quote(tagSeparator))));
    }

    private SnapshotRecord snapshot(ResultSet row) throws SQLException, IOException {
      if (!tables.isLegacy(Part.SNAPSHOTS)) {
        return JdbcRows.snapshot(row);
      }
      var payload = PekkoEnvelopes.snapshot(row.getBytes("snapshot"));
      var created = JdbcRows.timestamp(row, "created");
      return new SnapshotRecord(row.getLong("sequence_number"), created, payload, Optional.empty());
    }
  }

  @Override
  public String server() {
    return tables.database().server();
  }

  @Override
  public String identity() {
    return tables.identity();
  }

  @Override
  public boolean isStandby() {
    return tables.isStandby();
  }

  @Override
  public boolean isBeingWritten() {
    return tables.isBeingWritten();
  }

  @Override
  public String continuation(ScanContext scan) {
    return tables.continuation();
  }

  @Override
  public void close() {
    tables.database().close();
  }
}
