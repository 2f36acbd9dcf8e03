package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.eventstore.EventRecord;
import io.pekkoraft.internal.eventstore.SnapshotRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The tables of pekko-persistence-jdbc 1.1 in PostgreSQL, as the target of an export. Thread-safe.
 */
public final class JdbcStorage {
  /** The default names. */
  public static final List<String> TABLES =
      List.of("event_journal", "event_tag", "snapshot", "durable_state");

  private static final int EVENTS_PER_PAGE = 100;

  private final JdbcDatabase database;
  private final Table journal;
  private final Table tags;
  private final Table snapshots;
  private final Table states;

  private record Table(String name, List<String> columns, Map<String, Integer> widths) {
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

  private record Row(Table table, List<Object> values) {}

  /**
   * @param names other names for some of the {@link #TABLES}, as they are written in SQL
   * @throws IllegalStateException if the database can't be reached, or lacks a table or column
   */
  public JdbcStorage(JdbcDatabase database, Map<String, String> names) {
    this.database = database;
    var legacy =
        "SELECT 1 FROM pg_attribute WHERE attname = 'message' AND attrelid ="
            + " coalesce(to_regclass(?), to_regclass('journal'))";
    Passes.require(
        database
            .query(legacy, row -> true, names.getOrDefault("event_journal", "event_journal"))
            .isEmpty(),
        "The legacy schema with the table `journal` is not supported. Move to the schema of"
            + " pekko-persistence-jdbc 1.1 first, with that plugin's migrator.");
    this.journal = table(names, "event_journal", JdbcRows.EVENT);
    this.tags = table(names, "event_tag", List.of("tag"));
    this.snapshots = table(names, "snapshot", JdbcRows.SNAPSHOT);
    this.states = table(names, "durable_state", JdbcRows.STATE);
  }

  private Table table(Map<String, String> names, String defaultName, List<String> columns) {
    var name = names.getOrDefault(defaultName, defaultName);
    return new Table(name, columns, database.widths(name, columns));
  }

  List<String> ids() {
    var union =
        Stream.of(journal, snapshots, states)
            .map(table -> "SELECT persistence_id FROM " + table.name)
            .collect(Collectors.joining(" UNION "));
    return database.query(union, row -> row.getString(1));
  }

  /** The items of an id, in their order. The stream loads one page at a time. */
  Stream<Item> read(String id) {
    var events =
        Paging.stream(eventsAfter(id, Long.MIN_VALUE), last -> eventsAfter(id, last.sequenceNr()));
    var newestFirst =
        Paging.stream(
            snapshotUpTo(id, Long.MAX_VALUE), last -> snapshotUpTo(id, last.sequenceNr() - 1));
    var state =
        database.query(
            "SELECT * FROM " + states.name + " WHERE persistence_id = ?", JdbcRows::state, id);
    return Paging.concat(
        List.of(
            deletion(id).stream(),
            events.<Item>map(Item.Event::new),
            newestFirst.<Item>map(Item.Snapshot::new),
            state.stream()));
  }

  /** The plugin marks the last of the deleted events. */
  private Optional<Item> deletion(String id) {
    var sql =
        "SELECT sequence_number FROM "
            + journal.name
            + " WHERE persistence_id = ? AND deleted ORDER BY 1 DESC LIMIT 1";
    return database.<Item>query(sql, row -> new Item.Deletion(row.getLong(1)), id).stream()
        .findAny();
  }

  private List<EventRecord> eventsAfter(String id, long sequenceNr) {
    var sql =
        "SELECT *, ARRAY(SELECT tag FROM "
            + tags.name
            + " WHERE event_id = ordering) AS tags FROM "
            + journal.name
            + " WHERE persistence_id = ? AND sequence_number > ? AND NOT deleted"
            + " ORDER BY sequence_number LIMIT "
            + EVENTS_PER_PAGE;
    return database.query(sql, JdbcRows::event, id, sequenceNr);
  }

  private List<SnapshotRecord> snapshotUpTo(String id, long sequenceNr) {
    var sql =
        "SELECT * FROM "
            + snapshots.name
            + " WHERE persistence_id = ? AND sequence_number <= ?"
            + " ORDER BY sequence_number DESC LIMIT 1";
    return database.query(sql, JdbcRows::snapshot, id, sequenceNr);
  }

  /** Why {@link #write} would refuse the item, and what to do. */
  List<String> refusals(String id, Item item) {
    var row = rowOf(id, item);
    var reasons = row.table.refusals(row.values);
    if (item instanceof Item.Event event) {
      event.value().tags().forEach(tag -> reasons.addAll(tags.refusals(List.of(tag))));
    }
    return reasons;
  }

  /** Adds the next items of an id, in one transaction. */
  void write(String id, List<Item> items) {
    var insertEvent =
        "WITH event AS ("
            + journal.insert()
            + " RETURNING ordering) INSERT INTO "
            + tags.name
            + " (event_id, tag) SELECT ordering, unnest(?) FROM event";
    var batches = new HashMap<String, List<List<?>>>();
    for (var item : items) {
      var row = rowOf(id, item);
      var sql = row.table == journal ? insertEvent : row.table.insert();
      batches.computeIfAbsent(sql, absent -> new ArrayList<>()).add(row.values);
    }
    database.update(batches);
  }

  private Row rowOf(String id, Item item) {
    if (item instanceof Item.Deletion deletion) {
      return new Row(journal, JdbcRows.values(id, deletion.placeholder(), /* isDeleted= */ true));
    } else if (item instanceof Item.Event event) {
      return new Row(journal, JdbcRows.values(id, event.value(), /* isDeleted= */ false));
    } else if (item instanceof Item.Snapshot snapshot) {
      return new Row(snapshots, JdbcRows.values(id, snapshot.value()));
    }
    return new Row(states, JdbcRows.values(id, (Item.State) item));
  }

  public long lastEventOffset() {
    return database
        .query("SELECT max(ordering) FROM " + journal.name, row -> row.getLong(1))
        .get(0);
  }

  public long lastStateOffset() {
    return database
        .query("SELECT max(global_offset) FROM " + states.name, row -> row.getLong(1))
        .get(0);
  }
}
