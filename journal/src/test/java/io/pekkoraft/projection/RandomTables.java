package io.pekkoraft.projection;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.projection.javadsl.ViewTransaction;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Defines two view tables and generates random operations on them, for {@link ViewsAgainstSqlTest}.
 * Each operation is expressed both with the view API and in SQL. The values are drawn from small
 * sets so that they often collide, and include edge cases that are easy to encode incorrectly.
 */
final class RandomTables {
  record Item(String text, BigDecimal number, Instant time, List<String> tags, int changes)
      implements CborSerializable {
    Item {
      number = number == null ? null : ViewKey.of(number).number(0);
    }

    /** Moves it in most indexes. */
    Item changed(String nextText) {
      var nextNumber = number == null ? null : number.add(BigDecimal.ONE);
      return new Item(nextText, nextNumber, time, tags, changes + 1);
    }
  }

  /** Returns what it has read, as a text. */
  record Change(Function<ViewTransaction<Void>, String> inView, Sql inSql) {}

  interface Sql {
    String apply(Connection connection) throws SQLException;
  }

  private static final Map<String, ViewIndex<Item, ?>> COLUMNS =
      Map.of(
          "text", ViewIndex.text("text", Item::text),
          "number", ViewIndex.number("number", Item::number),
          "time", ViewIndex.instant("time", Item::time),
          "tag", ViewIndex.texts("tag", Item::tags));

  /** The name of each index lists its columns. */
  private static final List<String> INDEXES =
      List.of(
          "text",
          "number",
          "time",
          "tag",
          "text-number",
          "number-time-text",
          "text-tag",
          "tag-time");

  static final ViewTable<Item> SIMPLE = withIndexes(ViewTable.of("simple", Item.class));
  static final ViewTable<Item> COMPOUND =
      withIndexes(
          ViewTable.of("compound", Item.class).withKey(String.class, Number.class, Instant.class));

  private static final List<String> LETTERS =
      List.of("\1", "/", "a", "é", "\uffff", Character.toString(0x10000));

  private final Random random;

  RandomTables(long seed) {
    this.random = new Random(seed);
  }

  private static ViewTable<Item> withIndexes(ViewTable<Item> table) {
    var result = table;
    for (var name : INDEXES) {
      var columns = name.split("-");
      var index = COLUMNS.get(columns[0]);
      for (var at = 1; at < columns.length; at++) {
        index = ViewIndex.compound(name, index, COLUMNS.get(columns[at]));
      }
      result = result.withIndex(index);
    }
    return result;
  }

  static void create(Connection sql) throws SQLException {
    var columns =
        "text text COLLATE \"C\", number numeric, time timestamptz, tags text[] COLLATE \"C\","
            + " changes int";
    execute(sql, "CREATE TABLE simple (key_text text COLLATE \"C\" PRIMARY KEY, " + columns + ")");
    execute(
        sql,
        "CREATE TABLE compound (key_text text COLLATE \"C\", key_number numeric, key_time"
            + " timestamptz, "
            + columns
            + ", PRIMARY KEY (key_text, key_number, key_time))");
  }

  private static List<String> keyOf(ViewTable<Item> table) {
    return table == SIMPLE ? List.of("key_text") : List.of("key_text", "key_number", "key_time");
  }

  // Values

  private String anyText() {
    return Stream.generate(() -> anyOf(LETTERS))
        .limit(random.nextInt(3))
        .collect(Collectors.joining());
  }

  private Object anyValue(String column) {
    if (column.endsWith("number")) {
      return BigDecimal.valueOf(
          anyOf(List.of(-12, -10, -1, 0, 1, 2, 10, 12)), random.nextInt(-1, 2));
    }
    return column.endsWith("time")
        ? Instant.ofEpochSecond(random.nextInt(-1, 2) * 200L, random.nextInt(2) * 1000L)
        : anyText();
  }

  private Object anyValueOrNull(String column) {
    return random.nextInt(6) == 0 ? null : anyValue(column);
  }

  ViewKey anyKey(ViewTable<Item> table) {
    return new ViewKey(keyOf(table).stream().map(this::anyValue).toList());
  }

  private <T> T anyOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  // Queries

  /** A row with several tags is selected once, at the first of those that match. */
  record Select(ViewTable<Item> table, ViewQuery<Item, ?> query, String sql) {
    List<ViewRow<Item>> rowsIn(Connection connection) throws SQLException {
      var rows = new ArrayList<ViewRow<Item>>();
      try (var statement = connection.createStatement();
          var result = statement.executeQuery(sql)) {
        while (result.next()) {
          var key =
              table == SIMPLE
                  ? ViewKey.of(result.getString("key_text"))
                  : ViewKey.of(
                      result.getString("key_text"),
                      result.getBigDecimal("key_number"),
                      instant(result, "key_time"));
          var tags = List.of((String[]) result.getArray("tags").getArray());
          var item =
              new Item(
                  result.getString("text"),
                  result.getBigDecimal("number"),
                  instant(result, "time"),
                  tags,
                  result.getInt("changes"));
          rows.add(new ViewRow<>(key, item));
        }
      }
      return rows;
    }

    private static Instant instant(ResultSet result, String column) throws SQLException {
      var time = result.getObject(column, OffsetDateTime.class);
      return time == null ? null : time.toInstant();
    }

    Select first(int limit) {
      return new Select(table, query, sql + " LIMIT " + limit);
    }

    String where() {
      var key = String.join(", ", keyOf(table));
      return " WHERE (%s) IN (SELECT %1$s FROM (%s) selected)".formatted(key, sql);
    }
  }

  static Select all(ViewTable<Item> table) {
    return new Select(table, table.byKey(), "SELECT * FROM " + table.name());
  }

  Select anySelect() {
    var table = anyOf(List.of(SIMPLE, COMPOUND));
    var index = Optional.of(anyOf(table.indexes())).filter(it -> random.nextInt(4) > 0);
    var columns = index.map(it -> List.of(it.name().split("-"))).orElse(keyOf(table));
    var query = index.map(it -> table.by(it).within()).orElse(table.byKey());
    var conditions = new ArrayList<>(List.of(columns.get(0) + " IS NOT NULL"));
    var fixed = random.nextInt(8) == 0 ? columns.size() : random.nextInt(columns.size());
    for (var at = 0; at < fixed; at++) {
      var value =
          at > 0 && index.isPresent() ? anyValueOrNull(columns.get(at)) : anyValue(columns.get(at));
      query = query.within(new Object[] {value});
      conditions.add(columns.get(at) + " IS NOT DISTINCT FROM " + literal(value));
    }
    for (var count = fixed < columns.size() ? random.nextInt(3) : 0; count > 0; count--) {
      var value = anyValue(columns.get(fixed));
      var operator =
          anyOf(List.of("=", ">=", ">", "<=", "<", value instanceof String ? "^@" : "="));
      query = narrowed(query, operator, value);
      conditions.add(columns.get(fixed) + " " + operator + " " + literal(value));
    }
    var isDescending = random.nextBoolean();
    var order =
        Stream.concat(columns.stream(), keyOf(table).stream())
            .map(it -> it + (isDescending ? " DESC" : ""))
            .collect(Collectors.joining(", "));
    var sql =
        """
        SELECT * FROM (
          SELECT DISTINCT ON (%s) * FROM %s LEFT JOIN LATERAL unnest(tags) tag ON true
          WHERE %s ORDER BY %1$s, %s) first_entries
        ORDER BY %4$s\
        """
            .formatted(
                String.join(", ", keyOf(table)),
                table.name(),
                String.join(" AND ", conditions),
                order);
    return new Select(table, isDescending ? query.descending() : query, sql);
  }

  private static ViewQuery<Item, Object> narrowed(
      ViewQuery<Item, Object> query, String operator, Object value) {
    return switch (operator) {
      case "=" -> query.equalTo(value);
      case ">=" -> query.atLeast(value);
      case ">" -> query.above(value);
      case "<=" -> query.atMost(value);
      case "<" -> query.below(value);
      default -> query.startingWith(value);
    };
  }

  // Changes

  /** Those of one envelope. A later one must see the earlier ones. */
  List<Change> anyChanges() {
    return Stream.generate(this::anyChange).limit(1 + random.nextInt(8)).toList();
  }

  private Change anyChange() {
    var select = anySelect();
    var query = select.query();
    var table = select.table();
    var key = anyKey(table);
    var whereKey =
        " WHERE (%s) = (%s)".formatted(String.join(", ", keyOf(table)), literals(key.parts()));
    var limit = 1 + random.nextInt(4);
    var text = anyText();
    return switch (random.nextInt(24)) {
      case 0, 1 -> new Change(rows -> "" + rows.query(query), sql -> "" + select.rowsIn(sql));
      case 2, 3, 4 ->
          new Change(
              rows -> "" + rows.query(query, limit), sql -> "" + select.first(limit).rowsIn(sql));
      case 5 -> new Change(rows -> "" + rows.count(query), sql -> "" + select.rowsIn(sql).size());
      case 6 ->
          new Change(
              rows ->
                  ""
                      + rows.table(table).get(key).stream()
                          .map(it -> new ViewRow<>(key, it))
                          .toList(),
              sql -> "" + new Select(table, query, all(table).sql() + whereKey).rowsIn(sql));
      case 7 ->
          write(
              rows -> rows.updateAll(query, item -> item.changed(text)),
              "UPDATE %s SET text = %s, number = number + 1, changes = changes + 1 %s"
                  .formatted(table.name(), literal(text), select.where()));
      case 8 ->
          random.nextInt(3) == 0
              ? write(rows -> rows.deleteAll(query), "DELETE FROM " + table.name() + select.where())
              : write(
                  rows ->
                      rows.query(query, limit)
                          .forEach(it -> rows.table(table).delete(it.compoundKey())),
                  "DELETE FROM " + table.name() + select.first(limit).where());
      case 9 ->
          write(rows -> rows.table(table).delete(key), "DELETE FROM " + table.name() + whereKey);
      default -> anyPut(table, key, whereKey);
    };
  }

  private Change anyPut(ViewTable<Item> table, ViewKey key, String whereKey) {
    var tags = Stream.generate(this::anyText).limit(random.nextInt(4)).toList();
    var item =
        new Item(
            (String) anyValueOrNull("text"),
            (BigDecimal) anyValueOrNull("number"),
            (Instant) anyValueOrNull("time"),
            tags,
            0);
    return write(
        rows -> rows.table(table).put(key, item),
        "DELETE FROM %s %s; INSERT INTO %1$s VALUES (%s, %s, ARRAY[%s]::text[], 0)"
            .formatted(
                table.name(),
                whereKey,
                literals(key.parts()),
                literals(Arrays.asList(item.text(), item.number(), item.time())),
                literals(tags)));
  }

  private static Change write(Consumer<ViewTransaction<Void>> inView, String statement) {
    return new Change(
        rows -> {
          inView.accept(rows);
          return "";
        },
        sql -> execute(sql, statement));
  }

  private static String execute(Connection sql, String text) throws SQLException {
    try (var statement = sql.createStatement()) {
      statement.execute(text);
      return "";
    }
  }

  private static String literals(List<?> values) {
    return values.stream().map(RandomTables::literal).collect(Collectors.joining(", "));
  }

  private static String literal(Object value) {
    return value == null ? "NULL" : "'" + value + "'";
  }
}
