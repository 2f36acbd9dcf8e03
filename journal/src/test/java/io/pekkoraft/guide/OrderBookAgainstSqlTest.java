package io.pekkoraft.guide;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.Postgres;
import io.pekkoraft.guide.OrderBook.Cancelled;
import io.pekkoraft.guide.OrderBook.Customer;
import io.pekkoraft.guide.OrderBook.Event;
import io.pekkoraft.guide.OrderBook.Forgotten;
import io.pekkoraft.guide.OrderBook.Line;
import io.pekkoraft.guide.OrderBook.Named;
import io.pekkoraft.guide.OrderBook.Order;
import io.pekkoraft.guide.OrderBook.Placed;
import io.pekkoraft.guide.OrderBook.Shipped;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.projection.ViewKey;
import io.pekkoraft.projection.ViewRow;
import io.pekkoraft.projection.javadsl.ViewReader;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that each SQL statement in OrderBook has the same result as the projection code that
 * replaces it. The test runs the statements in PostgreSQL, feeds the same events to the projection,
 * and compares the results of the queries.
 */
@FullTier
class OrderBookAgainstSqlTest {
  private static final int CUSTOMERS = 20;

  private final OrderBookSql original =
      new OrderBookSql(Path.of("journal/src/test/java/io/pekkoraft/guide/OrderBook.java"));

  private interface Mapper<T> {
    T map(ResultSet row) throws SQLException;
  }

  OrderBookAgainstSqlTest() throws IOException {}

  @Test
  @DisplayName("after the same events, each query has the same result as its SQL")
  void sameResults(@TempDir Path directory) throws Exception {
    try (var systems = new PersistenceSystems(directory, 1);
        var postgres = Postgres.start();
        var sql = DriverManager.getConnection(postgres.url())) {
      var system = systems.start("node", "");
      var store = PluginStore.get(system);
      var lastNumbers = new HashMap<String, Long>();
      original.createTables(sql);
      for (var event : OrderBookSql.history(1500, CUSTOMERS)) {
        original.process(sql, event);
        var entity = entityOf(event);
        long number = lastNumbers.merge(entity, 1L, Long::sum);
        var payload = await(store.encode(event));
        var record = new EventRecord(number, 0, "w", payload, "", Optional.empty(), Set.of());
        await(store.ask(new Append(entity, number - 1, List.of(record))));
      }
      var projection =
          OrderBookTest.projection(system, ProjectionId.of(OrderBook.VIEW.name(), "all"), 0, 1023);
      system.systemActorOf(ProjectionBehavior.create(projection), "order-book", Props.empty());
      var reader = ViewReader.of(system, OrderBook.VIEW);
      await(reader.awaitCurrent(List.of("Customer", "Order"), Duration.ofMinutes(1)));

      compare(new OrderBook(reader), sql);
    }
  }

  private static String entityOf(Event event) {
    if (event instanceof Named named) {
      return "Customer|" + named.customer();
    } else if (event instanceof Forgotten forgotten) {
      return "Customer|" + forgotten.customer();
    } else if (event instanceof Placed placed) {
      return "Order|" + placed.order();
    }
    return "Order|" + (event instanceof Shipped it ? it.order() : ((Cancelled) event).order());
  }

  private void compare(OrderBook view, Connection sql) throws Exception {
    for (var number = 0; number < 800; number += 3) {
      var order = Map.of("order", "o" + number);
      assertThat(await(view.order("o" + number)).stream().toList())
          .isEqualTo(select(sql, "order", order, row -> orderOf(row).value()));
      assertThat(await(view.linesOf("o" + number)))
          .isEqualTo(select(sql, "linesOf", order, this::lineOf));
    }
    for (var number = 0; number < CUSTOMERS; number++) {
      var time = Instant.ofEpochSecond(20L * number);
      var values = Map.of("customer", "c" + number, "time", time, "label", "label-" + number);
      assertThat(await(view.latestOf("c" + number, time)).rows())
          .isEqualTo(select(sql, "latestOf", values, this::orderOf));
      assertThat(await(view.labelled("label-" + number)).rows())
          .isNotEmpty()
          .isEqualTo(select(sql, "labelled", values, this::orderOf));
      assertThat(select(sql, "overdue", values, row -> row.getLong(1)))
          .containsExactly(await(view.overdue(time)));
    }
    var ids = IntStream.range(5, CUSTOMERS + 5).mapToObj(it -> "c" + it).toList();
    assertThat(await(view.customers(ids)).entrySet())
        .containsExactlyInAnyOrderElementsOf(
            select(
                sql,
                "customers",
                Map.of("ids", ids),
                row -> Map.entry(row.getString(1), new Customer(row.getString(2)))));
  }

  private ViewRow<Order> orderOf(ResultSet row) throws SQLException {
    var labels = List.of((String[]) row.getArray(5).getArray());
    var placedAt = row.getTimestamp(4).toInstant();
    return new ViewRow<>(
        row.getString(1),
        new Order(row.getString(2), row.getString(3), placedAt, labels, row.getBoolean(6)));
  }

  private ViewRow<Line> lineOf(ResultSet row) throws SQLException {
    return new ViewRow<>(
        ViewKey.of(row.getString(1), row.getInt(2)), new Line(row.getString(3), row.getLong(4)));
  }

  private <T> List<T> select(Connection sql, String method, Map<String, ?> values, Mapper<T> mapper)
      throws SQLException {
    var rows = new ArrayList<T>();
    try (var query = original.query(sql, method, values);
        var result = query.executeQuery()) {
      while (result.next()) {
        rows.add(mapper.map(result));
      }
    }
    return rows;
  }
}
