package io.pekkoraft.tool.migration.jdbc;

import io.pekkoraft.tool.migration.CopyFailures;
import io.pekkoraft.tool.migration.EntityItem;
import io.pekkoraft.tool.migration.Paging;
import io.pekkoraft.tool.migration.RaftStorage;
import io.pekkoraft.tool.migration.SourceRow;
import java.sql.ResultSet;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Reads and writes the tables of pekko-persistence-jdbc 1.x or 2.0 in PostgreSQL, as the target of
 * a {@link CopyToJdbc}. It can also determine in advance which rows the tables would reject, for
 * example because a persistence id is longer than its column allows. This class is thread-safe.
 */
public final class JdbcStorage {
  /** The default names of the plugin's tables. */
  public static final List<String> TABLES =
      List.of("event_journal", "event_tag", "snapshot", "durable_state");

  private static final int EVENTS_PER_PAGE = 100;

  /** The columns of the tag table. Version 1.x of the plugin has only the first two. */
  private static final List<String> TAG =
      List.of("event_id", "tag", "persistence_id", "sequence_number");

  private final JdbcDatabase database;
  private final Table journal;
  private final Table tags;
  private final TagKey tagKey;
  private final Table snapshots;
  private final Table states;

  private record Table(String name, List<String> columns, Map<String, Integer> widths) {
    boolean exists() {
      return !widths.isEmpty();
    }

    String insert() {
      return "INSERT INTO "
          + name
          + " ("
          + String.join(", ", columns)
          + ") VALUES (?"
          + ", ?".repeat(columns.size() - 1)
          + ")";
    }

    List<String> refusals(List<?> values) {
      if (!exists()) {
        return List.of("Create the table " + name + ".");
      }
      var reasons = new ArrayList<String>();
      for (var i = 0; i < columns.size(); i++) {
        if (values.get(i) instanceof String text) {
          var column = name + "." + columns.get(i);
          var length = text.codePointCount(0, text.length());
          if (length > widths.get(columns.get(i))) {
            reasons.add("Widen the column " + column + " to " + length + " characters.");
          } else if (text.indexOf(0) >= 0) {
            reasons.add("The column " + column + " can't hold the character NUL.");
          }
        }
      }
      return reasons;
    }
  }

  private record Insert(Table table, List<Object> values) {}

  /**
   * Looks up the columns of the target tables.
   *
   * @param names a map from default names in {@link #TABLES} to the names that the application uses
   *     instead, as they are written in SQL
   * @throws IllegalStateException if the database is unreachable, if its URL is not a PostgreSQL
   *     URL, or if an existing table lacks a required column of the plugin's current schema
   */
  public JdbcStorage(JdbcDatabase database, Map<String, String> names) {
    this.database = database;
    CopyFailures.require(!database.isMySql(), "The tables to write must be in PostgreSQL.");
    this.journal = table(names, "event_journal", JdbcRows.EVENT);
    var tags = table(names, "event_tag", TAG.subList(0, 2));
    // Fill the columns of both keys, because the plugin's setting legacy-tag-key selects which it
    // reads.
    this.tags =
        tags.widths.keySet().containsAll(TAG) ? new Table(tags.name, TAG, tags.widths) : tags;
    this.tagKey = tags.exists() ? TagKey.of(database, tags.name) : TagKey.EVENT_ID;
    this.snapshots = table(names, "snapshot", JdbcRows.SNAPSHOT);
    this.states = table(names, "durable_state", JdbcRows.STATE);
  }

  private Table table(Map<String, String> names, String defaultName, List<String> columns) {
    var name = names.getOrDefault(defaultName, defaultName);
    var widths = name.isEmpty() ? Map.<String, Integer>of() : database.columns(name);
    CopyFailures.require(
        widths.isEmpty() || widths.keySet().containsAll(columns),
        "The table "
            + name
            + " must have the current schema of pekko-persistence-jdbc, not the legacy"
            + " schema.");
    return new Table(name.isEmpty() ? defaultName : name, columns, widths);
  }

  /**
   * Runs a query on a table, or returns an empty list if the table does not exist.
   *
   * @param query the SQL text, in which {@code %s} stands for the name of the table
   */
  private <T> List<T> select(
      Table table,
      String query,
      JdbcDatabase.SqlFunction<ResultSet, T> readRow,
      Object... parameters) {
    return table.exists()
        ? database.query(query.replace("%s", table.name), readRow, parameters)
        : List.of();
  }

  List<String> ids() {
    var query = "SELECT DISTINCT persistence_id FROM %s";
    return Stream.of(journal, snapshots, states)
        .flatMap(table -> select(table, query, row -> row.getString(1)).stream())
        .distinct()
        .toList();
  }

  /**
   * Returns all rows of a persistence id, in the same order as {@link RaftStorage#read}. The stream
   * loads one page at a time.
   */
  Stream<SourceRow> read(String id) {
    var events =
        Paging.stream(
            eventsAfter(id, Long.MIN_VALUE), last -> eventsAfter(id, last.item().number()));
    var newestFirst =
        Paging.stream(
            snapshotUpTo(id, Long.MAX_VALUE), last -> snapshotUpTo(id, last.item().number() - 1));
    var state =
        select(
            states,
            "SELECT * FROM %s WHERE persistence_id = ?",
            row -> new SourceRow(id, JdbcRows.state(row), row.getLong("global_offset")),
            id);
    return Paging.concat(List.of(deletion(id).stream(), events, newestFirst, state.stream()));
  }

  /**
   * Returns the deletion of an id's events as a single row, or an empty list if no event of the id
   * is marked as deleted. The plugin records a deletion by keeping the last deleted event with its
   * column {@code deleted} set.
   */
  private List<SourceRow> deletion(String id) {
    var sql =
        "SELECT sequence_number FROM %s WHERE persistence_id = ? AND deleted ORDER BY 1 DESC LIMIT"
            + " 1";
    return select(
        journal, sql, row -> new SourceRow(id, new EntityItem.Deletion(row.getLong(1)), 0), id);
  }

  private List<SourceRow> eventsAfter(String id, long sequenceNr) {
    var tagsOfEvent = "ARRAY(SELECT tag FROM " + tags.name + " t WHERE " + tagKey.condition() + ")";
    var sql =
        "SELECT *, "
            + (tags.exists() ? tagsOfEvent : "'{}'::text[]")
            + " AS tags FROM %s r WHERE persistence_id = ? AND sequence_number > ? AND NOT deleted"
            + " ORDER BY sequence_number LIMIT "
            + EVENTS_PER_PAGE;
    return select(
        journal,
        sql,
        row ->
            new SourceRow(id, new EntityItem.Event(JdbcRows.event(row)), row.getLong("ordering")),
        id,
        sequenceNr);
  }

  private List<SourceRow> snapshotUpTo(String id, long number) {
    var sql =
        "SELECT * FROM %s WHERE persistence_id = ? AND sequence_number <= ? ORDER BY"
            + " sequence_number DESC LIMIT 1";
    return select(
        snapshots,
        sql,
        row -> new SourceRow(id, new EntityItem.Snapshot(JdbcRows.snapshot(row)), 0),
        id,
        number);
  }

  /**
   * Returns the foreseeable reasons why {@link #write} would fail for the row, phrased as messages
   * for the operator.
   */
  List<String> refusals(SourceRow row) {
    return insertsOf(row).flatMap(it -> it.table.refusals(it.values).stream()).toList();
  }

  /**
   * Advances the sequences of the columns {@code ordering} and {@code global_offset}, so that the
   * tables assign only offsets greater than {@code last} from now on.
   */
  void reserveOffsetsUpTo(long last) {
    var sql =
        "SELECT setval(s, greatest(nextval(s) - 1, ?, 1)) FROM pg_get_serial_sequence('%s', ?) s";
    JdbcDatabase.SqlFunction<ResultSet, Long> value = row -> row.getLong(1);
    CopyFailures.require(
        !select(journal, sql, value, last, "ordering").contains(0L)
            && !select(states, sql, value, last, "global_offset").contains(0L),
        "The columns ordering and global_offset must own their sequences, as BIGSERIAL does.");
  }

  /** Inserts rows of one persistence id, in one transaction. */
  void write(List<SourceRow> rows) {
    // The map keeps its order, so events are inserted before their tags.
    var batches = new LinkedHashMap<String, List<List<?>>>();
    for (var insert : rows.stream().map(this::withOffset).flatMap(this::insertsOf).toList()) {
      batches.computeIfAbsent(insert.table.insert(), sql -> new ArrayList<>()).add(insert.values);
    }
    database.update(batches);
  }

  /**
   * Assigns the next value of the journal's sequence as the offset of an {@link
   * EntityItem.Deletion}, and returns any other row unchanged. A {@code Deletion} is stored as a
   * dummy event whose column {@code deleted} is set, so it needs a value for {@code ordering}. The
   * plugin's queries do not return such an event, so any unused offset is suitable.
   */
  private SourceRow withOffset(SourceRow row) {
    var sql = "SELECT nextval(pg_get_serial_sequence(?, 'ordering'))";
    return row.item() instanceof EntityItem.Deletion
        ? new SourceRow(row.id(), row.item(), Long.parseLong(database.value(sql, journal.name)))
        : row;
  }

  private Stream<Insert> insertsOf(SourceRow row) {
    var id = row.id();
    if (row.item() instanceof EntityItem.Deletion deletion) {
      var values = JdbcRows.values(id, deletion.placeholder(), row.offset(), /* isDeleted= */ true);
      return Stream.of(new Insert(journal, values));
    } else if (row.item() instanceof EntityItem.Event event) {
      var values = JdbcRows.values(id, event.value(), row.offset(), /* isDeleted= */ false);
      return Stream.concat(
          Stream.of(new Insert(journal, values)),
          event.value().tags().stream()
              .map(tag -> List.<Object>of(row.offset(), tag, id, event.number()))
              .map(all -> new Insert(tags, all.subList(0, tags.columns.size()))));
    } else if (row.item() instanceof EntityItem.Snapshot snapshot) {
      return Stream.of(new Insert(snapshots, JdbcRows.values(id, snapshot.value())));
    }
    return Stream.of(
        new Insert(states, JdbcRows.values(id, (EntityItem.State) row.item(), row.offset())));
  }
}
