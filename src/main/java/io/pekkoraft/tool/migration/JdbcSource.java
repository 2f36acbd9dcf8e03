package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.eventstore.Offsets;
import io.pekkoraft.internal.eventstore.SizeLimit;
import io.pekkoraft.tool.migration.Fingerprint.Part;
import io.pekkoraft.tool.migration.Fingerprint.Rows;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The tables of pekko-persistence-jdbc as the source of an import, while the application may write
 * them. Thread-safe.
 *
 * <p>Changes are found by {@link Fingerprint}s, never by the highest {@code ordering}: that column
 * has gaps, a transaction may commit a lower value later, and deletions leave no trace in it. The
 * hash of a row covers its {@code xmin}, the transaction that wrote it, so no payload is read.
 */
public final class JdbcSource {
  private static final int PAGE_ROWS = 256;
  private static final int PAGE_BYTES = 128 << 10;

  /** For the keys, manifests and tags beside a payload. */
  private static final int MARGIN_BYTES = 64 << 10;

  private static final String TAG_HASH = "hashtextextended(tag, event_id)";
  private static final String SUMS =
      "persistence_id, max(number), count(*) FILTER (WHERE NOT deleted), sum(hash)";

  record Tables(String events, String tags, String snapshots, String states) {}

  /**
   * @param offset for an event or state, its position in the plugin's queries
   * @param item a {@link Item.Deletion} for an event that is marked as deleted
   */
  record Row(Rows fingerprint, long offset, Item item) {}

  private final JdbcDatabase database;
  private final Tables tables;
  private final boolean skipsOutdatedSnapshots;

  /**
   * @param skipsOutdatedSnapshots whether a snapshot that is too large is left out if its id has a
   *     newer one
   */
  JdbcSource(JdbcDatabase database, Tables tables, boolean skipsOutdatedSnapshots) {
    this.database = database;
    this.tables = tables;
    this.skipsOutdatedSnapshots = skipsOutdatedSnapshots;
  }

  /** A table, with the columns that all parts have: number, place, deleted, row_hash and bytes. */
  private String rows(Part part) {
    var columns =
        "(SELECT *, %s AS number, %s AS place, hashtextextended(xmin::text, %2$s) AS row_hash, %s"
            + " AS bytes%s FROM %s r)";
    var metadata = " + coalesce(octet_length(meta_payload), 0)";
    var unmarked = ", false AS deleted";
    return switch (part) {
      case EVENTS ->
          sql(
              columns,
              "sequence_number",
              "ordering",
              "octet_length(event_payload)" + metadata,
              "",
              tables.events);
      case SNAPSHOTS ->
          sql(
              columns,
              "sequence_number",
              "sequence_number",
              "octet_length(snapshot_payload)" + metadata,
              unmarked,
              tables.snapshots);
      case STATE ->
          sql(
              columns,
              "revision",
              "global_offset",
              "octet_length(state_payload)",
              unmarked,
              tables.states);
    };
  }

  /** The rows to copy, with the column hash, which for an event includes its tags. */
  private String copied(Part part) {
    return part == Part.EVENTS
        ? sql(
            """
            (SELECT *, row_hash + tag_hash AS hash FROM %s r, LATERAL (
              SELECT coalesce(array_agg(tag), '{}') AS tags, coalesce(sum(%s), 0) AS tag_hash
              FROM %s WHERE event_id = ordering) t)
            """,
            rows(part), TAG_HASH, tables.tags)
        : sql("(SELECT *, row_hash AS hash FROM %s r WHERE NOT (%s))", rows(part), isSkipped(part));
  }

  private String isSkipped(Part part) {
    return part == Part.SNAPSHOTS && skipsOutdatedSnapshots
        ? sql(
            "bytes > %d AND number < (SELECT max(sequence_number) FROM %s n WHERE n.persistence_id"
                + " = r.persistence_id)",
            maxBytes(part), tables.snapshots)
        : "false";
  }

  private static int maxBytes(Part part) {
    var limit =
        switch (part) {
          case EVENTS -> SizeLimit.EVENTS;
          case SNAPSHOTS -> SizeLimit.SNAPSHOT;
          case STATE -> SizeLimit.STATE;
        };
    return limit.bytes() - MARGIN_BYTES;
  }

  /** Hashes of other tables can't be compared. */
  String identity() {
    return database
        .query(
            "SELECT 'table ' || ?::regclass::oid || ' of database ' || current_database()",
            row -> row.getString(1),
            tables.events)
        .get(0);
  }

  /**
   * The fingerprints of all ids, at one instant. A join finds the tags faster than lookups would.
   */
  Map<String, Fingerprint> scan() {
    var query =
        sql(
            """
            SELECT %1$s, 'EVENTS' FROM (SELECT *, row_hash AS hash FROM %2$s r) r GROUP BY 1 UNION ALL
            SELECT %1$s, 'SNAPSHOTS' FROM %3$s r GROUP BY 1 UNION ALL
            SELECT %1$s, 'STATE' FROM %4$s r GROUP BY 1 UNION ALL
            SELECT persistence_id, -1, 0, sum(%5$s), 'EVENTS' FROM %6$s JOIN %7$s ON event_id = ordering GROUP BY 1
            """,
            SUMS,
            rows(Part.EVENTS),
            copied(Part.SNAPSHOTS),
            copied(Part.STATE),
            TAG_HASH,
            tables.events,
            tables.tags);
    var all = new HashMap<String, Fingerprint>();
    database.query(
        query,
        row ->
            all.put(
                row.getString(1),
                all.getOrDefault(row.getString(1), Fingerprint.NONE)
                    .plus(Part.valueOf(row.getString(5)), sums(row))));
    return all;
  }

  /** The ids whose part has at most gained higher rows between two fingerprints. */
  Set<String> onlyAppended(
      Part part, Map<String, Fingerprint> before, Map<String, Fingerprint> after) {
    var ids = before.keySet().toArray(String[]::new);
    var added = new HashMap<String, Rows>();
    database.query(
        sql(
            """
            SELECT added.* FROM unnest(?::text[], ?::bigint[], ?::bigint[]) AS wanted(id, low, high), LATERAL (
              SELECT %s FROM %s r WHERE persistence_id = id AND number > low AND number <= high GROUP BY 1) added
            """,
            SUMS, copied(part)),
        row -> added.put(row.getString(1), sums(row)),
        ids,
        Stream.of(ids).mapToLong(id -> before.get(id).of(part).last()).toArray(),
        Stream.of(ids).mapToLong(id -> after.get(id).of(part).last()).toArray());
    return Stream.of(ids)
        .filter(
            id ->
                before
                    .get(id)
                    .of(part)
                    .plus(added.getOrDefault(id, Rows.NONE))
                    .equals(after.get(id).of(part)))
        .collect(Collectors.toSet());
  }

  /** PostgreSQL's sum has any size; its low 64 bits are those of a sum of longs. */
  private static Rows sums(ResultSet row) throws SQLException {
    return new Rows(row.getLong(2), row.getLong(3), row.getBigDecimal(4).longValue());
  }

  /** The next rows with numbers above {@code after}, up to {@code to}. A large row comes alone. */
  List<Row> page(Part part, String id, long after, long to) {
    var query =
        sql(
            """
            SELECT * FROM (SELECT *, sum(bytes) OVER (ORDER BY number) AS total FROM (
              SELECT * FROM %s r WHERE persistence_id = ? AND number > ? AND number <= ? ORDER BY number LIMIT %d) r) r
            WHERE total <= %d OR total = bytes ORDER BY number
            """,
            copied(part), PAGE_ROWS, PAGE_BYTES);
    return database.query(query, row -> rowOf(part, row), id, after, to);
  }

  private static Row rowOf(Part part, ResultSet row) throws SQLException {
    var number = row.getLong("number");
    var isDeleted = row.getBoolean("deleted");
    var item =
        switch (part) {
          case EVENTS ->
              isDeleted ? new Item.Deletion(number) : new Item.Event(JdbcRows.event(row));
          case SNAPSHOTS -> new Item.Snapshot(JdbcRows.snapshot(row));
          case STATE -> JdbcRows.state(row);
        };
    return new Row(
        new Rows(number, isDeleted ? 0 : 1, row.getBigDecimal("hash").longValue()),
        row.getLong("place"),
        item);
  }

  /** All rows that the event store can't take, each with its remedy. */
  List<String> obstacles() {
    var found = new ArrayList<String>();
    for (var part : Part.values()) {
      var query =
          sql(
              """
              SELECT persistence_id, number, bytes FROM %s r WHERE NOT (%s)
              AND (bytes > %d AND NOT deleted OR least(number, place) < %d OR place >= %d)
              """,
              rows(part),
              isSkipped(part),
              maxBytes(part),
              part == Part.SNAPSHOTS ? 0 : 1,
              Offsets.IMPORT_LIMIT);
      found.addAll(database.query(query, row -> obstacle(part, row)));
    }
    found.addAll(
        database.query(
            sql(
                """
                SELECT persistence_id FROM %1$s WHERE persistence_id IN (SELECT persistence_id FROM %1$s WHERE deleted)
                GROUP BY 1 HAVING max(sequence_number) > max(sequence_number) FILTER (WHERE NOT deleted)
                """,
                tables.events),
            row ->
                "The last event of "
                    + row.getString(1)
                    + " is marked as deleted, but earlier ones are not, so its sequence number"
                    + " can't be kept. Persist one more event for this id."));
    found.addAll(
        database.query(
            sql("SELECT global_offset FROM %s GROUP BY 1 HAVING count(*) > 1", tables.states),
            row ->
                "Several durable states have the global_offset "
                    + row.getLong(1)
                    + ". Give each a new one from the column's sequence."));
    return found;
  }

  private static String obstacle(Part part, ResultSet row) throws SQLException {
    var kind =
        switch (part) {
          case EVENTS -> "Event ";
          case SNAPSHOTS -> "Snapshot ";
          case STATE -> "Revision ";
        };
    var name = kind + row.getLong("number") + " of " + row.getString("persistence_id");
    if (row.getLong("bytes") <= maxBytes(part)) {
      return name + " has a number or an offset that is not between 1 and 2^53. Correct the row.";
    }
    return name
        + " has "
        + row.getLong("bytes")
        + " bytes; at most "
        + maxBytes(part)
        + " can be copied. Replace it by a smaller one."
        + (part == Part.SNAPSHOTS
            ? " If a newer one exists, --skip-outdated-snapshots leaves it out."
            : "");
  }

  public long skippedSnapshots() {
    return database
        .query(
            sql(
                "SELECT count(*) FROM %s r WHERE %s",
                rows(Part.SNAPSHOTS), isSkipped(Part.SNAPSHOTS)),
            row -> row.getLong(1))
        .get(0);
  }

  boolean isStandby() {
    return database.query("SELECT pg_is_in_recovery()", row -> row.getBoolean(1)).get(0);
  }

  /** Changes whenever a transaction ends that has written anything on this server. */
  String version() {
    return database.query("SELECT txid_current_snapshot()::text", row -> row.getString(1)).get(0);
  }

  /**
   * Whether the tables still have the fingerprints of a scan, and no transaction is about to change
   * them.
   *
   * @param scannedAfter the {@link #version} before that scan
   */
  boolean restsAt(Map<String, Fingerprint> expected, String scannedAfter) {
    var before = lastOffsets();
    return !isBeingWritten()
        && (version().equals(scannedAfter) || scan().equals(expected))
        && !isBeingWritten()
        && lastOffsets().equals(before);
  }

  private List<Long> lastOffsets() {
    return database
        .query(
            sql(
                "SELECT (SELECT max(ordering) FROM %s), (SELECT max(global_offset) FROM %s)",
                tables.events, tables.states),
            row -> List.of(row.getLong(1), row.getLong(2)))
        .get(0);
  }

  private boolean isBeingWritten() {
    var query =
        """
        SELECT 1 FROM pg_locks JOIN pg_database ON database = oid AND datname = current_database()
        WHERE mode = 'RowExclusiveLock' AND relation IN (?::regclass, ?::regclass, ?::regclass, ?::regclass)
        """;
    return !database
        .query(query, row -> true, tables.events, tables.tags, tables.snapshots, tables.states)
        .isEmpty();
  }

  private static String sql(String template, Object... parts) {
    return String.format(Locale.ROOT, template, parts);
  }
}
