package io.pekkoraft.guide;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewIndex;
import io.pekkoraft.projection.ViewKey;
import io.pekkoraft.projection.ViewRow;
import io.pekkoraft.projection.ViewTable;
import io.pekkoraft.projection.javadsl.ViewPage;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.projection.javadsl.ViewTransaction;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** A read model of customers and their orders. The comments have the SQL that it replaces. */
public final class OrderBook {
  public sealed interface Event extends CborSerializable {}

  /** What an entity of the type "Customer" persists. */
  public sealed interface CustomerEvent extends Event {}

  public record Named(String customer, String name) implements CustomerEvent {}

  public record Forgotten(String customer) implements CustomerEvent {}

  /** What an entity of the type "Order" persists. */
  public sealed interface OrderEvent extends Event {}

  public record Placed(
      String order, String customer, Instant time, List<String> labels, List<Line> lines)
      implements OrderEvent {}

  public record Shipped(String order) implements OrderEvent {}

  public record Cancelled(String order) implements OrderEvent {}

  // CREATE TABLE customers (id text PRIMARY KEY, name text);
  public record Customer(String name) implements CborSerializable {}

  public static final ViewTable<Customer> CUSTOMERS = ViewTable.of("customers", Customer.class);

  // CREATE TABLE orders (id text PRIMARY KEY, customer text, customer_name text,
  //   placed_at timestamptz, labels text[], shipped boolean);
  public record Order(
      String customer, String customerName, Instant placedAt, List<String> labels, boolean shipped)
      implements CborSerializable {
    Order withName(String name) {
      return new Order(customer, name, placedAt, labels, shipped);
    }

    Order asShipped() {
      return new Order(customer, customerName, placedAt, labels, true);
    }
  }

  // CREATE INDEX ON orders (customer, placed_at);
  static final ViewIndex<Order, Object> BY_CUSTOMER =
      ViewIndex.compound(
          "by-customer",
          ViewIndex.text("customer", Order::customer),
          ViewIndex.instant("placed-at", Order::placedAt));

  // CREATE INDEX ON orders (placed_at) WHERE NOT shipped;
  static final ViewIndex<Order, Instant> OPEN =
      ViewIndex.instant("open", order -> order.shipped() ? null : order.placedAt());

  // CREATE INDEX ON orders USING gin (labels);
  static final ViewIndex<Order, String> LABEL = ViewIndex.texts("label", Order::labels);

  public static final ViewTable<Order> ORDERS =
      ViewTable.of("orders", Order.class).withIndex(BY_CUSTOMER).withIndex(OPEN).withIndex(LABEL);

  // CREATE TABLE lines (order_id text, position int, product text, cents bigint,
  //   PRIMARY KEY (order_id, position));
  public record Line(String product, long cents) implements CborSerializable {}

  public static final ViewTable<Line> LINES =
      ViewTable.of("lines", Line.class).withKey(String.class, Integer.class);

  public static final View<Void> VIEW =
      View.of("order-book").withTable(CUSTOMERS).withTable(ORDERS).withTable(LINES);

  public static void process(ViewTransaction<Void> rows, Event event) {
    if (event instanceof Named named) {
      name(rows, named.customer(), named.name());
    } else if (event instanceof Placed placed) {
      place(rows, placed);
    } else if (event instanceof Shipped shipped) {
      ship(rows, shipped.order());
    } else if (event instanceof Cancelled cancelled) {
      cancel(rows, cancelled.order());
    } else if (event instanceof Forgotten forgotten) {
      forget(rows, forgotten.customer());
    }
  }

  static void name(ViewTransaction<Void> rows, String customer, String name) {
    // INSERT INTO customers VALUES (:customer, :name) ON CONFLICT (id) DO UPDATE SET name = :name;
    rows.table(CUSTOMERS).put(customer, new Customer(name));
    // UPDATE orders SET customer_name = :name WHERE customer = :customer;
    rows.updateAll(ORDERS.by(BY_CUSTOMER).within(customer), order -> order.withName(name));
  }

  static void place(ViewTransaction<Void> rows, Placed placed) {
    // INSERT INTO orders VALUES (:order, :customer,
    //   (SELECT name FROM customers WHERE id = :customer), :time, :labels, false);
    var name = rows.table(CUSTOMERS).get(placed.customer()).map(Customer::name).orElse(null);
    var order = new Order(placed.customer(), name, placed.time(), placed.labels(), false);
    rows.table(ORDERS).put(placed.order(), order);
    for (var position = 0; position < placed.lines().size(); position++) {
      // INSERT INTO lines VALUES (:order, :position, :product, :cents);
      rows.table(LINES).put(ViewKey.of(placed.order(), position), placed.lines().get(position));
    }
  }

  static void ship(ViewTransaction<Void> rows, String order) {
    // UPDATE orders SET shipped = true WHERE id = :order;
    var orders = rows.table(ORDERS);
    orders.get(order).ifPresent(found -> orders.put(order, found.asShipped()));
  }

  static void cancel(ViewTransaction<Void> rows, String order) {
    // DELETE FROM lines WHERE order_id = :order;
    rows.deleteAll(LINES.byKey().within(order));
    // DELETE FROM orders WHERE id = :order;
    rows.table(ORDERS).delete(order);
  }

  static void forget(ViewTransaction<Void> rows, String customer) {
    // DELETE FROM lines WHERE order_id IN (SELECT id FROM orders WHERE customer = :customer);
    for (var order : rows.query(ORDERS.by(BY_CUSTOMER).within(customer))) {
      rows.deleteAll(LINES.byKey().within(order.key()));
    }
    // DELETE FROM orders WHERE customer = :customer;
    rows.deleteAll(ORDERS.by(BY_CUSTOMER).within(customer));
    // DELETE FROM customers WHERE id = :customer;
    rows.table(CUSTOMERS).delete(customer);
  }

  private final ViewReader<Void> reader;

  OrderBook(ViewReader<Void> reader) {
    this.reader = reader;
  }

  CompletionStage<Optional<Order>> order(String order) {
    // SELECT * FROM orders WHERE id = :order;
    return reader.table(ORDERS).get(order);
  }

  CompletionStage<Map<String, Customer>> customers(List<String> ids) {
    // SELECT * FROM customers WHERE id = ANY (:ids);
    return reader.table(CUSTOMERS).getAll(ids);
  }

  CompletionStage<List<ViewRow<Line>>> linesOf(String order) {
    // SELECT * FROM lines WHERE order_id = :order ORDER BY position LIMIT 1000;
    return reader.page(LINES.byKey().within(order), 1000).thenApply(ViewPage::rows);
  }

  CompletionStage<ViewPage<Order>> latestOf(String customer, Instant time) {
    // SELECT * FROM orders WHERE customer = :customer AND placed_at >= :time
    //   ORDER BY placed_at DESC, id DESC LIMIT 20;
    return reader.page(ORDERS.by(BY_CUSTOMER).within(customer).atLeast(time).descending(), 20);
  }

  CompletionStage<Long> overdue(Instant time) {
    // SELECT count(*) FROM orders WHERE NOT shipped AND placed_at < :time;
    return reader.count(ORDERS.by(OPEN).below(time));
  }

  CompletionStage<ViewPage<Order>> labelled(String label) {
    // SELECT * FROM orders WHERE labels @> ARRAY[CAST(:label AS text)] ORDER BY id LIMIT 20;
    return reader.page(ORDERS.by(LABEL).equalTo(label), 20);
  }
}
