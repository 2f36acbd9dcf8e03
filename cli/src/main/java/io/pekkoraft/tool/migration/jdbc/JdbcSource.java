package io.pekkoraft.tool.migration.jdbc;

import static io.pekkoraft.tool.migration.jdbc.JdbcDatabase.sql;

import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.tool.migration.EntityItem;
import io.pekkoraft.tool.migration.Fingerprint;
import io.pekkoraft.tool.migration.Fingerprint.Part;
import io.pekkoraft.tool.migration.Fingerprint.Rows;
import io.pekkoraft.tool.migration.MigrationSource;
import io.pekkoraft.tool.migration.RowRules;
import io.pekkoraft.tool.migration.RowRules.Outline;
import io.pekkoraft.tool.migration.ScanContext;
import io.pekkoraft.tool.migration.SourceIndex;
import io.pekkoraft.tool.migration.SourceIndex.Range;
import io.pekkoraft.tool.migration.SourceRow;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Reads the tables of pekko-persistence-jdbc in PostgreSQL as the source of an import into this
 * library's event store. An import may consist of several runs, each of which copies the changes
 * since the previous run. The application may continue to write to the tables meanwhile. This class
 * is thread-safe.
 *
 * <p>PostgreSQL computes a {@link Fingerprint} (a compact summary) of each persistence id's rows,
 * so that a run has to fetch only the ids that have changed. The hash of a row covers the system
 * column {@code xmin}, the id of the transaction that wrote the row. Each update of the row changes
 * {@code xmin}, so the hash detects changes without reading any payloads.
 *
 * <p>The highest value of the column {@code ordering} cannot be used to find changes: the column
 * has gaps, a transaction may commit a lower value later, and deletions leave no trace in it.
 */
public final class JdbcSource implements MigrationSource {
  private static final int FETCH_ROWS = 4096;
  private static final int FETCH_BYTES = 512 << 10;
  private static final String NO_TAGS = "(SELECT '' AS tag WHERE false)";

  /**
   * An SQL template that runs a subquery once for each of several ranges of rows. The subquery
   * refers to the current range as {@code id} (the persistence id), {@code low} (exclusive) and
   * {@code high} (inclusive). The two bounds are sequence numbers or revisions.
   */
  private static final String IN_RANGES =
      "SELECT r.* FROM unnest(?::text[], ?::bigint[], ?::bigint[]) AS wanted(id, low, high),"
          + " LATERAL (%s) r";

  private final JdbcDatabase database;
  private final JdbcTables schema;
  private final Map<Part, String> tables;
  private final Optional<String> tags;

  /**
   * Creates a source that reads the given tables.
   *
   * @param schema the tables to read. Closing this source also closes their database
   */
  public JdbcSource(JdbcTables schema) {
    this.schema = schema;
    this.database = schema.database();
    this.tables = schema.parts();
    this.tags = schema.tags();
  }

  /**
   * Returns a subquery for the table of a part (events, snapshots or durable states), extended so
   * that all parts have these columns: {@code number} (the sequence number or revision), {@code
   * place} (the row's offset in Pekko Persistence Query; a snapshot has none and repeats its
   * sequence number), {@code deleted}, {@code row_hash} and {@code bytes}.
   */
  private String rows(Part part) {
    var columns =
        "%s AS number, %s AS place, hashtextextended(xmin::text, %2$s) AS row_hash, %s AS bytes";
    var metadata =
        " + CASE WHEN meta_ser_id IS NULL THEN 0 ELSE coalesce(octet_length(meta_payload), 0) END";
    var added =
        switch (part) {
          case EVENTS ->
              sql(
                  columns,
                  "sequence_number",
                  "ordering",
                  "CASE WHEN deleted THEN 0 ELSE octet_length(event_payload)" + metadata + " END");
          case SNAPSHOTS ->
              sql(
                  columns,
                  "sequence_number",
                  "sequence_number",
                  "octet_length(snapshot_payload)" + metadata);
          case STATE -> sql(columns, "revision", "global_offset", "octet_length(state_payload)");
        };
    var unmarked = part == Part.EVENTS ? "" : ", false AS deleted";
    return sql("(SELECT *, %s%s FROM %s r)", added, unmarked, tables.get(part));
  }

  /**
   * Returns the SQL that selects the tags {@code t} of the row {@code r}, as in {@code event_tag t
   * ON ...}.
   *
   * @param keyword {@code ON} or {@code WHERE}
   */
  private String tagsOf(Part part, String keyword) {
    return tags.filter(_ -> part == Part.EVENTS)
        .map(table -> sql("%s t %s %s", table, keyword, schema.tagKey().condition()))
        .orElse(sql("%s t %s true", NO_TAGS, keyword));
  }

  @Override
  public String server() {
    return database.server();
  }

  @Override
  public String identity() {
    return schema.identity();
  }

  @Override
  public boolean isStandby() {
    return schema.isStandby();
  }

  @Override
  public String continuation(ScanContext scan) {
    return schema.continuation();
  }

  @Override
  public SourceIndex index(ScanContext scan) {
    schema.check(scan.findings());
    if (tags.isPresent() && tables.containsKey(Part.EVENTS)) {
      checkTags(
          sql(
              "(SELECT r.persistence_id, tag FROM %s r JOIN %s AND NOT deleted) tagged",
              tables.get(Part.EVENTS), tagsOf(Part.EVENTS, "ON")),
          scan);
    }
    if (tables.containsKey(Part.STATE)) {
      checkTags(tables.get(Part.STATE), scan);
    }
    return new Index(scan.rules());
  }

  /**
   * Reports the tags that are too long for the event store, whose limit is 4096 bytes of UTF-8.
   * Only tags of more than 1000 bytes in the database's encoding are fetched. A shorter tag always
   * fits: it has at most 4000 bytes in UTF-8, which leaves room for the short prefix (the
   * namespace) that the event store may add.
   *
   * @param rows an SQL table expression with the columns {@code persistence_id} and {@code tag}
   */
  private void checkTags(String rows, ScanContext scan) {
    database.stream(
        sql("SELECT persistence_id, tag FROM %s WHERE octet_length(tag) > 1000", rows),
        FETCH_ROWS,
        row -> scan.checkTag(row.getString(1), row.getString(2)));
  }

  private final class Index implements SourceIndex {
    private final RowRules rules;
    private final String versionBeforeScan = version();
    private Fingerprint scanned = Fingerprint.NONE;

    Index(RowRules rules) {
      this.rules = rules;
    }

    /**
     * Returns a subquery for the rows that are copied. It excludes the outdated, oversized
     * snapshots that the operator has chosen to skip.
     */
    private String copied(Part part) {
      return sql("(SELECT * FROM %s r WHERE NOT (%s))", rows(part), isSkipped(part));
    }

    private String isSkipped(Part part) {
      return part == Part.SNAPSHOTS && rules.skipsOutdatedSnapshots()
          ? sql(
              "bytes > %d AND number < (SELECT max(sequence_number) FROM %s n WHERE"
                  + " n.persistence_id = r.persistence_id)",
              RowRules.maxBytes(part), tables.get(part))
          : "false";
    }

    @Override
    public void scan(BiConsumer<String, Fingerprint> fingerprints) {
      scanned = sumOfAll(fingerprints);
      report(Part.SNAPSHOTS, isSkipped(Part.SNAPSHOTS), rules::reportSkipped);
      for (var part : List.of(Part.EVENTS, Part.STATE)) {
        var isShared = "place IN (SELECT place FROM %s r GROUP BY 1 HAVING count(*) > 1)";
        if (tables.containsKey(part) && (part == Part.STATE || !isOrderingUnique())) {
          report(part, sql(isShared, rows(part)), rules::reportSharedOffset);
        }
      }
    }

    private void report(Part part, String condition, Consumer<Outline> finding) {
      if (tables.containsKey(part)) {
        var query = "SELECT persistence_id, number, place, bytes FROM %s r WHERE %s";
        database.stream(
            sql(query, rows(part), condition),
            FETCH_ROWS,
            row -> finding.accept(outline(part, row)));
      }
    }

    /**
     * Passes the fingerprints of all persistence ids to the consumer, and returns their sum. The
     * consumer may receive the fingerprint of one id in several pieces, which it has to add up. A
     * single query scans all tables, so that they are read at the same instant. The tags are read
     * with a join, which is faster than a lookup for each event.
     */
    private Fingerprint sumOfAll(BiConsumer<String, Fingerprint> fingerprints) {
      var ofRows =
          "SELECT convert_to(persistence_id, 'UTF8'), '%s', max(number), count(*) FILTER (WHERE NOT"
              + " deleted), sum(row_hash), max(bytes) FROM %s r GROUP BY persistence_id";
      var ofTags =
          "SELECT convert_to(r.persistence_id, 'UTF8'), 'EVENTS', -1, 0, sum(hashtextextended(tag,"
              + " ordering)), 0 FROM %s r JOIN %s GROUP BY r.persistence_id";
      var sorted =
          "SELECT encode(id, 'hex'), part, high, n, hash, bytes FROM (%s) r(id, part, high, n,"
              + " hash, bytes) ORDER BY length(id), id";
      var query = new StringJoiner(" UNION ALL ");
      tables.keySet().forEach(part -> query.add(sql(ofRows, part, copied(part))));
      if (tables.containsKey(Part.EVENTS)) {
        query.add(sql(ofTags, tables.get(Part.EVENTS), tagsOf(Part.EVENTS, "ON")));
      }
      var sum = new AtomicReference<>(Fingerprint.NONE);
      database.copyOut(
          sql(sorted, query),
          row -> {
            // PostgreSQL's sum has arbitrary precision. Keep its low 64 bits, which equal the
            // overflowing sum of the same values as Java longs.
            var hash = new BigInteger(row[4]).longValue();
            var rows =
                new Rows(
                    Long.parseLong(row[2]), Long.parseLong(row[3]), hash, Long.parseLong(row[5]));
            var found = Fingerprint.NONE.plus(Part.valueOf(row[1]), rows);
            fingerprints.accept(
                new String(HexFormat.of().parseHex(row[0]), StandardCharsets.UTF_8), found);
            sum.updateAndGet(found::plus);
          });
      return sum.get();
    }

    /**
     * Applies the {@link RowRules} to the rows in the given ranges. The query filters the rows in
     * the database, so only rows that may violate a rule are fetched.
     */
    @Override
    public void check(Part part, List<Range> ranges) {
      if (ranges.isEmpty()) {
        return;
      }
      var query =
          """
          SELECT *, deleted AND number = high AND EXISTS (SELECT FROM %1$s e WHERE persistence_id = id AND NOT deleted) AS ends
          FROM (SELECT persistence_id, number, place, bytes, deleted, %5$s AS manifest,
              CASE WHEN NOT deleted THEN lag(place) OVER (PARTITION BY deleted ORDER BY number) END AS previous
            FROM %1$s r WHERE persistence_id = id AND number >= CASE WHEN low < 0 THEN %2$d ELSE low END) r
          WHERE bytes > %3$d OR least(number, place) < 1 OR place >= %4$d OR place < previous OR deleted AND number = high
            OR manifest LIKE 'akka.%%'
          """;
      var limit = Offsets.IMPORT_LIMIT;
      var manifest =
          switch (part) {
            case EVENTS -> "CASE WHEN deleted THEN '' ELSE event_ser_manifest END";
            case SNAPSHOTS -> "snapshot_ser_manifest";
            case STATE -> "state_serial_manifest";
          };
      stream(
          sql(query, copied(part), Long.MIN_VALUE, RowRules.maxBytes(part), limit, manifest),
          ranges,
          FETCH_ROWS,
          row -> {
            rules.check(outline(part, row), row.getLong("previous"), limit);
            rules.checkManifest(outline(part, row), JdbcRows.text(row, "manifest"));
            if (row.getBoolean("ends")) {
              rules.reportDeletedEnd(outline(part, row));
            }
          });
    }

    @Override
    public void read(Part part, List<Range> ranges, BiConsumer<SourceRow, Rows> rows) {
      if (ranges.isEmpty()) {
        return;
      }
      var query =
          """
          SELECT * FROM %s r, LATERAL (
            SELECT coalesce(array_agg(tag), '{}') AS tags, sum(hashtextextended(tag, place)) AS tag_hash FROM %s) t
          WHERE persistence_id = id AND number > low AND number <= high ORDER BY number
          """;
      var maxBytes = ranges.stream().mapToLong(range -> range.all().maxBytes()).max().orElse(0);
      var fetchRows = (int) Math.min(FETCH_ROWS, 1 + FETCH_BYTES / (1 + maxBytes));
      stream(
          sql(query, copied(part), tagsOf(part, "WHERE")),
          ranges,
          fetchRows,
          row -> {
            var item = itemOf(part, row);
            var tagHash = row.getBigDecimal("tag_hash");
            var hash = row.getLong("row_hash") + (tagHash == null ? 0 : tagHash.longValue());
            rows.accept(
                new SourceRow(row.getString("persistence_id"), item, row.getLong("place")),
                Rows.of(item, hash));
          });
    }

    @Override
    public boolean isAtRest() {
      var before = schema.lastOffsets();
      return !schema.isBeingWritten()
          && (version().equals(versionBeforeScan) || sumOfAll((id, rows) -> {}).equals(scanned))
          && !schema.isBeingWritten()
          && schema.lastOffsets().equals(before);
    }
  }

  private void stream(
      String subquery,
      List<SourceIndex.Range> ranges,
      int fetchRows,
      JdbcDatabase.RowVisitor visitor) {
    database.stream(
        sql(IN_RANGES, subquery),
        fetchRows,
        visitor,
        ranges.stream().map(SourceIndex.Range::id).toArray(String[]::new),
        ranges.stream().mapToLong(SourceIndex.Range::after).toArray(),
        ranges.stream().mapToLong(range -> range.all().last()).toArray());
  }

  private static Outline outline(Part part, ResultSet row) throws SQLException {
    return new Outline(part, row.getString(1), row.getLong(2), row.getLong(3), row.getLong(4));
  }

  private static EntityItem itemOf(Part part, ResultSet row) throws SQLException {
    return switch (part) {
      case EVENTS ->
          row.getBoolean("deleted")
              ? new EntityItem.Deletion(row.getLong("number"))
              : new EntityItem.Event(JdbcRows.event(row));
      case SNAPSHOTS -> new EntityItem.Snapshot(JdbcRows.snapshot(row));
      case STATE -> JdbcRows.state(row);
    };
  }

  /**
   * Checks for a unique index on the journal table's column {@code ordering}, like the one in the
   * plugin's schema. If the result is true, the scan for events with duplicate offsets can be
   * skipped.
   */
  private boolean isOrderingUnique() {
    var query =
        """
        SELECT 1 FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ALL (indkey)
        WHERE indrelid = ?::regclass AND attname = 'ordering' AND indisunique AND indisvalid AND indpred IS NULL
        """;
    return !database.query(query, row -> true, tables.get(Part.EVENTS)).isEmpty();
  }

  /**
   * Returns PostgreSQL's current transaction snapshot, which changes whenever a transaction that
   * has written anything on this server commits or aborts. If the value is unchanged, the tables do
   * not have to be scanned again.
   */
  private String version() {
    return database.value("SELECT txid_current_snapshot()::text");
  }

  @Override
  public void close() {
    database.close();
  }
}
