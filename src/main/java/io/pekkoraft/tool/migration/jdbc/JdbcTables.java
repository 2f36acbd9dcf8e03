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
 * Finds the tables of pekko-persistence-jdbc in a source, and tells their schema. An application
 * need not have all of them. But a renamed table that was taken for an unused one would be lost
 * without a sign, so the source is refused if a table may be overlooked.
 */
public final class JdbcTables {
  private static final String JOURNAL = "event_journal";
  private static final int FETCH_IDS = 1000;
  private static final String LOGICALLY_DELETED =
      "These ids have events that are only marked as deleted. The queries of Akka's plugin before"
          + " 5.1 still return those, but the copy lacks them. Let such projections catch up, and"
          + " pass --drop-deleted.";

  private final JdbcDatabase database;
  private final Map<String, String> names;
  private final Map<Part, String> parts = new EnumMap<>(Part.class);
  private final Set<Part> legacyParts = EnumSet.noneOf(Part.class);
  private final List<String> unused = new ArrayList<>();
  private final Optional<String> tags;
  private final boolean dropsDeleted;

  /**
   * @param given the operator's names by the default ones; empty for a table that is unused
   * @param dropsDeleted whether events that an old plugin has only marked as deleted are left out
   * @throws IllegalStateException if the database can't be reached, or a table may be overlooked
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
      names.put(JOURNAL, "journal");
    }
    find(JOURNAL, "persistence_id", "ordering")
        .ifPresent(name -> add(Part.EVENTS, name, JdbcRows.EVENT, JdbcRows.LEGACY_EVENT));
    find("snapshot", "sequence_number", "created")
        .ifPresent(name -> add(Part.SNAPSHOTS, name, JdbcRows.SNAPSHOT, JdbcRows.LEGACY_SNAPSHOT));
    find("durable_state", "state_payload")
        .ifPresent(name -> add(Part.STATE, name, JdbcRows.STATE, JdbcRows.STATE));
    this.tags = isLegacy(Part.EVENTS) ? Optional.empty() : find("event_tag", "event_id", "tag");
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
   * @param typicalColumns by which such a table is recognized under another name
   * @return the name in SQL; empty if the table is unused
   */
  private Optional<String> find(String defaultName, String... typicalColumns) {
    var name = names.getOrDefault(defaultName, defaultName);
    if (name.isEmpty()) {
      unused.add(defaultName);
      return Optional.empty();
    } else if (!database.columns(name).isEmpty()) {
      if (!names.containsKey(defaultName) && !hasRows(name)) {
        requireNoRenamedTable(name, typicalColumns);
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

  /** The plugin's script may have left an empty table beside the one that the application uses. */
  private void requireNoRenamedTable(String defaultName, String... typicalColumns) {
    var filled =
        tablesWith(typicalColumns).stream()
            .map(table -> table.substring(table.indexOf('.') + 1))
            .distinct()
            .filter(
                table ->
                    table.matches("\\w+") && !database.columns(table).isEmpty() && hasRows(table))
            .toList();
    CopyFailures.require(
        filled.isEmpty(),
        String.format(
            Locale.ROOT,
            "The table %1$s is empty, but %2$s may have its data. Say which the application uses,"
                + " with --table %1$s=NAME.",
            defaultName,
            filled));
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

  boolean isLegacy(Part part) {
    return legacyParts.contains(part);
  }

  /** Whether they need a {@link JdbcRowSource} instead of a {@link JdbcSource}. */
  public boolean areReadAsWhole() {
    return database.isMySql() || !legacyParts.isEmpty();
  }

  void check(SourceFindings findings) {
    unused.forEach(table -> findings.difference("These tables are taken as unused.", table));
    if (parts.containsKey(Part.EVENTS)) {
      // Later plugins keep one such row, for its number.
      var query = "SELECT persistence_id FROM %s WHERE deleted GROUP BY 1 HAVING count(*) > 1";
      database.stream(
          sql(query, parts.get(Part.EVENTS)),
          FETCH_IDS,
          row -> findings.ambiguity(dropsDeleted, LOGICALLY_DELETED, row.getString(1)));
    }
    if (tags.filter(name -> database.columns(name).containsKey("persistence_id")).isPresent()) {
      CopyFailures.require(
          database
              .value(sql("SELECT count(*) FROM %s WHERE event_id IS NULL", tags.get()))
              .equals("0"),
          "Some tags have no event_id. Set it to the ordering of their events.");
    }
  }

  /** Hashes of other tables can't be compared. */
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
   * Only a privileged user may ask MySQL whether it replicates, but a replica is usually read-only.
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

  /** Each write of the plugin changes this sum. MySQL shows its locks only to a privileged user. */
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

  /** The highest offset of the events, and that of the durable states. */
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
        If the old application starts again later, it lacks the new events, and its projections skip its own.
        To let it fail instead, run: ALTER TABLE %s RENAME TO %s_migrated;
        Note for a fallback (docs/journal/migration-rollback.md): events end at offset %s, durable states at %s.\
        """;
    var last = lastOffsets();
    var plainName = firstTable().replaceAll(".*\\.|\\W", "");
    return sql(text, firstTable(), plainName, last.get(0), last.get(1));
  }
}
