package io.pekkoraft.tool.migration.jdbc;

import static io.pekkoraft.tool.migration.jdbc.JdbcDatabase.sql;

import io.pekkoraft.tool.migration.CopyFailures;
import io.pekkoraft.tool.migration.Fingerprint.Part;
import io.pekkoraft.tool.migration.SourceFindings;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Locates the tables of pekko-persistence-jdbc in the source database of an import, and determines
 * whether they have the current or the legacy schema. It also provides the queries that {@link
 * JdbcSource} and {@link JdbcRowSource} have in common.
 *
 * <p>An application does not have to use all of the plugin's tables. However, if a renamed table
 * were mistaken for an unused table, its data would be lost silently. If a table that the operator
 * has not specified is missing or empty, this class therefore looks for other tables with the
 * typical columns. If it finds a table that may hold the data, the source is rejected until the
 * operator says which table the application uses.
 */
public final class JdbcTables {
  private static final String JOURNAL = "event_journal";
  private static final String[] JOURNAL_COLUMNS = {"persistence_id", "ordering"};
  private static final int FETCH_IDS = 1000;
  private static final String LOGICALLY_DELETED =
      "These ids have events that are only marked as deleted. The queries of Akka's plugin before"
          + " 5.1 still return those, but the copy lacks them. Let the projections that use"
          + " those queries catch up, and pass --drop-deleted.";

  private static final String NO_SNAPSHOTS =
      "Events were deleted, for example those of this id, but the database has no snapshots."
          + " Snapshots in another store are not copied, so move them into the table first. If the"
          + " application takes no snapshots, pass --table snapshot= to confirm that.";

  private final JdbcDatabase database;
  private final Map<String, String> names;
  private final Map<Part, String> parts = new EnumMap<>(Part.class);
  private final Set<Part> legacyParts = EnumSet.noneOf(Part.class);
  private final List<String> unused = new ArrayList<>();
  private final Optional<String> tags;
  private final TagKey tagKey;
  private final boolean dropsDeleted;

  /**
   * Locates the tables and inspects their columns.
   *
   * @param given a map from default table names to the names that the operator has specified with
   *     {@code --table}. An empty name declares that the application does not use the table
   * @param dropsDeleted true if the operator accepts that the copy omits events that an old version
   *     of the plugin has only marked as deleted
   * @throws IllegalStateException if the database is unreachable, if a table or a column that is
   *     needed is missing, or if a table that the application uses might be overlooked
   */
  public JdbcTables(JdbcDatabase database, Map<String, String> given, boolean dropsDeleted) {
    this.dropsDeleted = dropsDeleted;
    this.database = database;
    this.names = new HashMap<>(given);
    if (!names.containsKey(JOURNAL)
        && database.columns("journal").keySet().containsAll(JdbcRows.LEGACY_EVENT)) {
      CopyFailures.require(
          database.columns(JOURNAL).isEmpty(),
          "The database has the current and the legacy schema. Say which the application uses:"
              + " --table event_journal=event_journal or --table event_journal=journal.");
      if (!hasRows("journal")) {
        requireNoRenamedTable(JOURNAL, "journal", JOURNAL_COLUMNS);
      }
      names.put(JOURNAL, "journal");
    }
    find(JOURNAL, JOURNAL_COLUMNS)
        .ifPresent(name -> add(Part.EVENTS, name, JdbcRows.EVENT, JdbcRows.LEGACY_EVENT));
    find("snapshot", "sequence_number", "created")
        .ifPresent(name -> add(Part.SNAPSHOTS, name, JdbcRows.SNAPSHOT, JdbcRows.LEGACY_SNAPSHOT));
    find("durable_state", "state_payload")
        .ifPresent(name -> add(Part.STATE, name, JdbcRows.STATE, JdbcRows.STATE));
    this.tags = isLegacy(Part.EVENTS) ? Optional.empty() : find("event_tag", "event_id", "tag");
    this.tagKey = tags.map(name -> TagKey.of(database, name)).orElse(TagKey.EVENT_ID);
    CopyFailures.require(!parts.isEmpty(), CopyFailures.EMPTY);
  }

  private void add(Part part, String table, List<String> current, List<String> legacy) {
    parts.put(part, table);
    var columns = database.columns(table).keySet();
    if (!columns.containsAll(current)) {
      CopyFailures.require(
          columns.containsAll(legacy),
          "The table " + table + " must have the columns " + current + ".");
      legacyParts.add(part);
    }
  }

  /**
   * Locates one of the plugin's tables.
   *
   * @param typicalColumns the columns by which such a table is recognized if it has been renamed
   * @return the table's name as it is written in SQL, or empty if the table is treated as unused
   */
  private Optional<String> find(String defaultName, String... typicalColumns) {
    var name = names.getOrDefault(defaultName, defaultName);
    if (name.isEmpty()) {
      unused.add(defaultName);
      return Optional.empty();
    } else if (!database.columns(name).isEmpty()) {
      if (!names.containsKey(defaultName) && !hasRows(name)) {
        requireNoRenamedTable(defaultName, name, typicalColumns);
      }
      return Optional.of(name);
    }
    CopyFailures.require(
        !names.containsKey(defaultName), "The table " + name + " does not exist. Check --table.");
    var similar = tablesWith(typicalColumns);
    CopyFailures.require(
        similar.isEmpty(),
        String.format(
            Locale.ROOT,
            "The table %1$s does not exist, but %2$s may have its data. Name it with --table"
                + " %1$s=NAME. If the application has no such table, pass --table %1$s= instead.",
            defaultName,
            similar));
    unused.add(defaultName);
    return Optional.empty();
  }

  /**
   * Fails if it finds another table that has the typical columns and contains rows. This check is
   * needed because the plugin's schema script may have left an empty table with the default name
   * next to the table that the application uses.
   *
   * @param defaultName the name by which the option {@code --table} refers to the table
   */
  private void requireNoRenamedTable(
      String defaultName, String emptyTable, String... typicalColumns) {
    var filled =
        tablesWith(typicalColumns).stream()
            .map(table -> table.substring(table.indexOf('.') + 1))
            .distinct()
            .filter(table ->
                table.matches("\\w+") && !database.columns(table).isEmpty() && hasRows(table))
            .toList();
    CopyFailures.require(
        filled.isEmpty(),
        String.format(
            Locale.ROOT,
            "The table %s is empty, but %s may have its data. Say which the application uses,"
                + " with --table %s=NAME.",
            emptyTable,
            filled,
            defaultName));
  }

  private Set<String> tablesWith(String... columns) {
    var tables = database.tablesWith(columns[0]);
    Stream.of(columns).skip(1).map(database::tablesWith).forEach(tables::retainAll);
    return tables;
  }

  private boolean hasRows(String table) {
    return !database.query(sql("SELECT 1 FROM %s LIMIT 1", table), row -> true).isEmpty();
  }

  JdbcDatabase database() {
    return database;
  }

  Map<Part, String> parts() {
    return parts;
  }

  Optional<String> tags() {
    return tags;
  }

  TagKey tagKey() {
    return tagKey;
  }

  boolean isLegacy(Part part) {
    return legacyParts.contains(part);
  }

  /**
   * Returns true if each run of the import must read all rows with a {@link JdbcRowSource}, because
   * the incremental {@link JdbcSource} does not support the database or the schema.
   */
  public boolean areReadAsWhole() {
    return database.isMySql() || !legacyParts.isEmpty();
  }

  void check(SourceFindings findings) {
    unused.forEach(table -> findings.difference("These tables are taken as unused.", table));
    if (parts.containsKey(Part.EVENTS)) {
      // Old versions of the plugin could keep all deleted events as rows with the column "deleted"
      // set, and their queries still returned these rows. Newer versions keep only the last such
      // row of an id, to preserve its sequence number. Therefore report only the ids that have
      // several such rows.
      var query = "SELECT persistence_id FROM %s WHERE deleted GROUP BY 1 HAVING count(*) > 1";
      database.stream(
          sql(query, parts.get(Part.EVENTS)),
          FETCH_IDS,
          row -> findings.ambiguity(dropsDeleted, LOGICALLY_DELETED, row.getString(1)));
      requireSnapshotsOfDeletedEvents(findings);
    }
    if (tagKey == TagKey.EVENT_ID
        && tags.filter(name -> database.columns(name).containsKey("persistence_id")).isPresent()) {
      CopyFailures.require(
          database
              .value(sql("SELECT count(*) FROM %s WHERE event_id IS NULL", tags.get()))
              .equals("0"),
          "Some rows of the tag table have no event_id. Set each row's event_id to the value of the"
              + " column `ordering` of its event.");
    }
  }

  /**
   * Reports a journal that has deleted events although the database has no snapshots. The
   * application then probably uses another snapshot store, without which its entities would recover
   * wrong states.
   */
  private void requireSnapshotsOfDeletedEvents(SourceFindings findings) {
    if (!"".equals(names.get("snapshot"))
        && !(parts.containsKey(Part.SNAPSHOTS) && hasRows(parts.get(Part.SNAPSHOTS)))) {
      database
          .query(
              sql("SELECT persistence_id FROM %s WHERE deleted LIMIT 1", parts.get(Part.EVENTS)),
              row -> row.getString(1))
          .forEach(id -> findings.obstacle(NO_SNAPSHOTS, id));
    }
  }

  /**
   * Returns a text that identifies the source by its database and by its journal table, or by its
   * snapshot or state table if it has no journal table. An import continues an earlier run only if
   * this text is unchanged. In PostgreSQL, the text contains the table's OID rather than its name,
   * so that a table that was dropped and re-created counts as a different source. The hashes with
   * which an import detects changed rows may not be comparable between two tables.
   */
  String identity() {
    return database.value(
        database.isMySql()
            ? "SELECT concat_ws(' ', 'table', ?, 'of database', database())"
            : "SELECT 'table ' || ?::regclass::oid || ' of database ' || current_database()",
        firstTable());
  }

  private String firstTable() {
    return parts.values().iterator().next();
  }

  /**
   * Returns true if the database appears to be a replica. In MySQL, only a privileged user may
   * query the replication status, so this method checks whether the server is read-only, as a
   * replica usually is.
   */
  boolean isStandby() {
    var query =
        database.isMySql()
            ? "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('read_only', 'innodb_read_only') AND"
                + " Value <> 'OFF'"
            : "SELECT 1 WHERE pg_is_in_recovery()";
    return !database.query(query, row -> true).isEmpty();
  }

  boolean isBeingWritten() {
    if (database.isMySql()) {
      return parts.keySet().stream().anyMatch(this::hasUncommittedRows);
    }
    var query =
        """
        SELECT 1 FROM pg_locks JOIN pg_database ON database = oid AND datname = current_database()
        WHERE mode = 'RowExclusiveLock' AND relation = ANY (?::text[]::regclass[])
        """;
    Object all = Stream.concat(parts.values().stream(), tags.stream()).toArray(String[]::new);
    return !database.query(query, row -> true, all).isEmpty();
  }

  /**
   * Returns true if an open MySQL transaction appears to have changed the table of the given part.
   * MySQL shows its locks only to a privileged user. This method therefore computes a row count and
   * a sum that each write of the plugin changes, once with and once without uncommitted rows, and
   * compares the results.
   */
  private boolean hasUncommittedRows(Part part) {
    var summed =
        switch (part) {
          case EVENTS -> "ordering + deleted";
          case SNAPSHOTS -> "created";
          case STATE -> "revision";
        };
    var query = sql("SELECT concat_ws(' ', count(*), sum(%s)) FROM %s", summed, parts.get(part));
    return !database.uncommittedValue(query).equals(database.value(query));
  }

  /**
   * Returns two values: the highest offset of the events, and the highest offset of the durable
   * states.
   */
  List<String> lastOffsets() {
    return List.of(highest(Part.EVENTS, "ordering"), highest(Part.STATE, "global_offset"));
  }

  private String highest(Part part, String column) {
    return parts.containsKey(part)
        ? database.value(sql("SELECT coalesce(max(%s), 0) FROM %s", column, parts.get(part)))
        : "0";
  }

  String continuation() {
    var text =
        """
        Projections continue from their stored offsets.
        Do not start the old application again: it would lack the events written after the migration, and projections would skip the events that it writes.
        To make the old application fail if it is started, run: ALTER TABLE %s RENAME TO %s_migrated;
        Keep these offsets for a rollback (docs/journal/migration.md#roll-back): events end at offset %s, durable states at %s.\
        """;
    var last = lastOffsets();
    var plainName = firstTable().replaceAll(".*\\.|\\W", "");
    return sql(text, firstTable(), plainName, last.get(0), last.get(1));
  }
}
