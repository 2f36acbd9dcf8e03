package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.eventstore.EventRecord;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.eventstore.SnapshotRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The tables of pekko-persistence-jdbc 1.1 in PostgreSQL. */
public final class JdbcStorage implements Storage {
  /** The default names. */
  public static final List<String> TABLES =
      List.of("event_journal", "event_tag", "snapshot", "durable_state");

  private static final int IDS_PER_PAGE = 1000;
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

    Optional<String> refusal(List<?> values) {
      for (var i = 0; i < columns.size(); i++) {
        if (values.get(i) instanceof String text) {
          var column = name + "." + columns.get(i);
          var length = text.codePointCount(0, text.length());
          if (length > widths.get(columns.get(i))) {
            return Optional.of("Widen the column " + column + " to " + length + " characters.");
          } else if (text.indexOf(0) >= 0) {
            return Optional.of("The column " + column + " can't hold the character NUL.");
          }
        }
      }
      return Optional.empty();
    }
  }

  private record Row(Table table, List<Object> values) {}

  /**
   * @param names other names for some of the {@link #TABLES}, as they are written in SQL
   * @throws IllegalStateException if the database can't be reached, or lacks a table or column
   */
  public JdbcStorage(JdbcDatabase database, Map<String, String> names) {
    this.database = database;
    this.journal = table(names, "event_journal", JdbcRows.EVENT);
    this.tags = table(names, "event_tag", List.of("tag"));
    this.snapshots = table(names, "snapshot", JdbcRows.SNAPSHOT);
    this.states = table(names, "durable_state", JdbcRows.STATE);
  }

  private Table table(Map<String, String> names, String defaultName, List<String> columns) {
    var name = names.getOrDefault(defaultName, defaultName);
    return new Table(name, columns, database.widths(name, columns));
  }

  @Override
  public Stream<String> ids() {
    return Paging.stream(idsAfter(""), this::idsAfter);
  }

  private List<String> idsAfter(String last) {
    var page = " ORDER BY 1 LIMIT " + IDS_PER_PAGE;
    var union =
        Stream.of(journal, snapshots, states)
            .map(
                table ->
                    "(SELECT DISTINCT persistence_id FROM "
                        + table.name
                        + " WHERE persistence_id > ?"
                        + page
                        + ")")
            .collect(Collectors.joining(" UNION "));
    return database.query(union + page, row -> row.getString(1), last, last, last);
  }

  @Override
  public Stream<Item> read(String id) {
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

  /** The plugin marks the last of the deleted events. A marked row between others is a gap. */
  private Optional<Item> deletion(String id) {
    record Numbers(long deleted, long first, long last) {}
    var sql =
        "SELECT max(sequence_number) FILTER (WHERE deleted), min(sequence_number) FILTER (WHERE NOT"
            + " deleted), max(sequence_number) FROM "
            + journal.name
            + " WHERE persistence_id = ?";
    var numbers =
        database
            .query(sql, row -> new Numbers(row.getLong(1), row.getLong(2), row.getLong(3)), id)
            .get(0);
    var followsAnEvent = numbers.first > 0 && numbers.deleted > numbers.first;
    if (followsAnEvent && numbers.deleted == numbers.last) {
      throw new IllegalStateException(
          "The last event of "
              + id
              + " is marked as deleted, but earlier ones are not, so its sequence number can't be"
              + " kept. Persist one more event for this id.");
    }
    return followsAnEvent || numbers.deleted == 0
        ? Optional.empty()
        : Optional.of(new Item.Deletion(numbers.deleted));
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

  @Override
  public Optional<String> refusal(String id, Item item) {
    var row = rowOf(id, item);
    Set<String> itsTags = item instanceof Item.Event event ? event.value().tags() : Set.of();
    return row.table
        .refusal(row.values)
        .or(() -> itsTags.stream().flatMap(tag -> tags.refusal(List.of(tag)).stream()).findAny());
  }

  @Override
  public void write(String id, List<Item> items) {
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

  @Override
  public ProjectionOffset endOf(Feed feed) {
    var sql =
        feed.isOfStates()
            ? "SELECT max(global_offset) FROM " + states.name
            : "SELECT max(ordering) FROM " + journal.name;
    return database
        .query(sql, row -> new ProjectionOffset(Long.toString(row.getLong(1)), "SEQ"))
        .get(0);
  }
}
