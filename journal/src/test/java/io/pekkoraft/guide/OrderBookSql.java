package io.pekkoraft.guide;

import io.pekkoraft.guide.OrderBook.Cancelled;
import io.pekkoraft.guide.OrderBook.Event;
import io.pekkoraft.guide.OrderBook.Forgotten;
import io.pekkoraft.guide.OrderBook.Line;
import io.pekkoraft.guide.OrderBook.Named;
import io.pekkoraft.guide.OrderBook.Placed;
import io.pekkoraft.guide.OrderBook.Shipped;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * The relational original of {@link OrderBook}. It runs the statements in that file's comments, so
 * the guide can't show other ones than the test and the benchmark use.
 */
public final class OrderBookSql {
  private static final Pattern PARAMETER = Pattern.compile(":(\\w+)");
  private static final String SCHEMA = "";

  /** By the name of the method that replaces them. */
  private final Map<String, List<Statement>> statements = new HashMap<>();

  private record Statement(String text, List<String> parameters) {
    static Statement parse(String sql) {
      var names = PARAMETER.matcher(sql).results().map(it -> it.group(1)).toList();
      return new Statement(PARAMETER.matcher(sql).replaceAll("?"), names);
    }

    PreparedStatement bind(Connection sql, Map<String, ?> values) throws SQLException {
      var prepared = sql.prepareStatement(text);
      for (var at = 0; at < parameters.size(); at++) {
        Object value = values.get(parameters.get(at));
        if (value instanceof List<?> texts) {
          value = sql.createArrayOf("text", texts.toArray());
        }
        prepared.setObject(at + 1, value instanceof Instant time ? Timestamp.from(time) : value);
      }
      return prepared;
    }

    void execute(Connection sql, Map<String, ?> values) throws SQLException {
      try (var prepared = bind(sql, values)) {
        prepared.execute();
      }
    }
  }

  /**
   * @param source the path of {@code OrderBook.java}
   */
  public OrderBookSql(Path source) throws IOException {
    var method = SCHEMA;
    var text = "";
    for (var line : Files.readAllLines(source)) {
      if (line.matches("  (static void|CompletionStage<.*>) \\w+\\(.*")) {
        method = line.replaceAll(".* (\\w+)\\(.*", "$1");
      } else if (line.strip().startsWith("//")) {
        text += line.strip().substring(2);
      }
      if (text.endsWith(";")) {
        statements.computeIfAbsent(method, it -> new ArrayList<>()).add(Statement.parse(text));
        text = "";
      }
    }
  }

  public void createTables(Connection sql) throws SQLException {
    execute(sql, SCHEMA, Map.of());
  }

  public void process(Connection sql, Event event) throws SQLException {
    if (event instanceof Named it) {
      execute(sql, "name", Map.of("customer", it.customer(), "name", it.name()));
    } else if (event instanceof Placed it) {
      var place = statements.get("place");
      place
          .get(0)
          .execute(
              sql,
              Map.of(
                  "order",
                  it.order(),
                  "customer",
                  it.customer(),
                  "time",
                  it.time(),
                  "labels",
                  it.labels()));
      for (var position = 0; position < it.lines().size(); position++) {
        var line = it.lines().get(position);
        place
            .get(1)
            .execute(
                sql,
                Map.of(
                    "order",
                    it.order(),
                    "position",
                    position,
                    "product",
                    line.product(),
                    "cents",
                    line.cents()));
      }
    } else if (event instanceof Shipped it) {
      execute(sql, "ship", Map.of("order", it.order()));
    } else if (event instanceof Cancelled it) {
      execute(sql, "cancel", Map.of("order", it.order()));
    } else if (event instanceof Forgotten it) {
      execute(sql, "forget", Map.of("customer", it.customer()));
    }
  }

  private void execute(Connection sql, String method, Map<String, ?> values) throws SQLException {
    for (var statement : statements.get(method)) {
      statement.execute(sql, values);
    }
  }

  /** The query that a method of the reader replaces. */
  PreparedStatement query(Connection sql, String method, Map<String, ?> values)
      throws SQLException {
    return statements.get(method).get(0).bind(sql, values);
  }

  /**
   * The same history for each call. Of 100 events, 12 name a customer, 52 place an order with one
   * to five lines, 30 ship one of the last 500 orders, 5 cancel one of those, and 1 forgets a
   * customer.
   */
  public static List<Event> history(int events, int customers) {
    var random = new Random(1);
    var history = new ArrayList<Event>();
    for (var orders = 0; history.size() < events; ) {
      var customer = "c" + random.nextInt(customers);
      var recent = "o" + (orders - random.nextInt(1 + Math.min(orders, 500)));
      var choice = random.nextInt(100);
      if (choice < 12) {
        history.add(new Named(customer, "Name " + history.size()));
      } else if (choice < 64) {
        var time = Instant.EPOCH.plusMillis(250L * history.size());
        var labels = random.ints(random.nextInt(3), 0, 20).mapToObj(it -> "label-" + it).toList();
        var lines =
            IntStream.rangeClosed(0, random.nextInt(5))
                .mapToObj(it -> new Line("p" + random.nextInt(1000), random.nextInt(10_000)))
                .toList();
        history.add(new Placed("o" + ++orders, customer, time, labels, lines));
      } else {
        history.add(
            choice < 94
                ? new Shipped(recent)
                : choice < 99 ? new Cancelled(recent) : new Forgotten(customer));
      }
    }
    return history;
  }
}
