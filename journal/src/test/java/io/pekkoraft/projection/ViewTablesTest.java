package io.pekkoraft.projection;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.FullTier;
import io.pekkoraft.admin.ProjectionStatus.TableSize;
import io.pekkoraft.internal.projection.admin.ProjectionReaders;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewHandler;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.projection.javadsl.ViewTransaction;
import io.pekkoraft.store.javadsl.RaftStore;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.LoggingTestKit;
import org.apache.pekko.projection.HandlerRecoveryStrategy;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests views that have several tables, and projection handlers that query those tables. The tests
 * run on RocksDB and use the public API.
 */
@FullTier
class ViewTablesTest extends ProjectionFixture {
  record Order(String customer, String name) implements CborSerializable {}

  private static final ViewIndex<Order, String> CUSTOMER =
      ViewIndex.text("customer", Order::customer);
  private static final ViewIndex<Order, String> NAME = ViewIndex.text("name", Order::name);
  private static final ViewTable<Order> ORDERS =
      ViewTable.of("orders", Order.class).withIndex(CUSTOMER).withIndex(NAME);
  private static final ViewTable<Long> LINES =
      ViewTable.of("lines", Long.class).withKey(String.class, Integer.class);

  private View<Void> shop() {
    return View.of(name).withTable(ORDERS).withTable(LINES);
  }

  private <R> void fill(View<R> view, long last, ViewHandler<Long, R> handler) throws Exception {
    spawn(RaftProjection.exactlyOnce(id, new Numbers(last), view, handler));
    awaitOffset(last);
    stopAll();
  }

  private static void placeOrders(ViewTransaction<?> rows, int count) {
    for (var order = 0; order < count; order++) {
      rows.table(ORDERS).put("o" + order, new Order("ann", "Ann"));
      rows.table(LINES).put(ViewKey.of("o" + order, 1), 1L);
    }
  }

  @Test
  @DisplayName(
      "one envelope renames 20 000 rows, in as many calls as for 2, and readers see all or none")
  void rename() throws Exception {
    var reader = ViewReader.of(system, shop());
    var calls = new AtomicInteger();
    ViewHandler<Long, Void> handler =
        (rows, number) -> {
          if (number == 1) {
            placeOrders(rows, 20_000);
          } else {
            calls.incrementAndGet();
            rows.updateAll(ORDERS.by(CUSTOMER).equalTo("ann"), it -> new Order("ann", "Ann Lee"));
          }
        };
    fill(shop(), 1, handler);

    spawn(RaftProjection.exactlyOnce(id, new Numbers(2), shop(), handler));

    long renamed;
    do {
      renamed = await(reader.count(ORDERS.by(NAME).equalTo("Ann Lee")));
      assertThat(renamed).isIn(0L, 20_000L);
      var page = await(reader.page(ORDERS.byKey(), 10_000));
      assertThat(page.rows().stream().map(ViewRow::value).distinct()).hasSize(1);
    } while (renamed == 0);
    assertThat(calls).hasValue(2);
  }

  @Test
  @DisplayName("a row refuses to give a compound key as a text, which would select no row")
  void compoundKeyIsNoText() {
    assertThat(new ViewRow<>(ViewKey.of("o1"), 1L).key()).isEqualTo("o1");
    assertThatThrownBy(new ViewRow<>(ViewKey.of("o1", 1), 1L)::key)
        .hasMessageContaining("compoundKey()");
    assertThatThrownBy(new ViewRow<>(ViewKey.of(1), 1L)::key).hasMessageContaining("compoundKey()");
  }

  @Test
  @DisplayName("one envelope changes 31 MiB, and a larger change is left to the recovery strategy")
  void largestChange() throws Exception {
    var view = View.of(name, byte[].class);
    ViewHandler<Long, byte[]> handler =
        (rows, number) -> {
          for (var row = 0; row < List.of(500, 520, 1).get(number.intValue() - 1); row++) {
            try {
              rows.put(number + "/" + row, new byte[64 << 10]);
            } catch (IllegalArgumentException tooLarge) {
              return; // That must not commit the rows before it.
            }
          }
        };

    spawn(
        RaftProjection.exactlyOnce(id, new Numbers(3), view, handler)
            .withRecoveryStrategy(HandlerRecoveryStrategy.skip()));

    awaitOffset(3L);
    assertThat(await(ViewReader.of(system, view).count(view.byKey()))).isEqualTo(501);
    assertThat(await(ProjectionReaders.of(system).skipped(name))).hasSize(1);
  }

  @Test
  @DisplayName("a handler that looks something up for each row of a query is called a few times")
  void lookupForEachRow() throws Exception {
    var calls = new AtomicInteger();
    ViewHandler<Long, Void> handler =
        (rows, number) -> {
          if (number == 1) {
            placeOrders(rows, 100);
            return;
          }
          calls.incrementAndGet();
          var sum = 0L;
          for (var order : rows.query(ORDERS.byKey())) {
            sum += rows.table(LINES).get(ViewKey.of(order.key(), 1)).orElseThrow();
            sum += rows.count(LINES.byKey().within(order.key()));
          }
          rows.table(LINES).put(ViewKey.of("sum", 0), sum);
        };
    fill(shop(), 1, handler);

    fill(shop(), 2, handler);

    assertThat(calls).hasValue(5);
    assertThat(await(ViewReader.of(system, shop()).table(LINES).get(ViewKey.of("sum", 0))))
        .hasValue(200L);
  }

  @Test
  @DisplayName("a handler that loops until it sees its own change ends, also in a discarded call")
  void loops() throws Exception {
    var view = View.of(name, Long.class);

    fill(
        view,
        50,
        (rows, number) -> {
          rows.get("count");
          rows.update("other" + number, 0L, it -> it);
          while (rows.get("count").orElse(0L) < 2 * number) {
            rows.update("count", 0L, it -> it + 1);
          }
          while (rows.count(view.byKey().startingWith("row")) < number) {
            rows.put("row" + number, number);
          }
        });

    assertThat(await(ViewReader.of(system, view).get("count"))).hasValue(100L);
  }

  @Test
  @DisplayName("a handler that queries a new index waits until its own run has filled it")
  void newIndexOfHandler() throws Exception {
    fill(
        View.of(name).withTable(ViewTable.of("orders", Order.class)).withTable(LINES),
        1,
        (rows, number) -> placeOrders(rows, 600));

    fill(shop(), 2, (rows, number) -> rows.deleteAll(ORDERS.by(CUSTOMER).equalTo("ann")));

    assertThat(await(ViewReader.of(system, shop()).count(ORDERS.byKey()))).isZero();
  }

  @Test
  @DisplayName(
      "a table that is added or removed needs a higher version, and is reported until a rebuild")
  void newTable() throws Exception {
    var first = View.of(name, Long.class);
    var second = first.withTable(ORDERS);
    fill(first, 1, (rows, number) -> rows.put("a", number));
    ViewHandler<Long, Long> handler =
        (rows, number) -> rows.table(ORDERS).put("" + number, new Order("ann", "Ann"));

    spawn(RaftProjection.exactlyOnce(id, new Numbers(2), second, handler));
    assertThat(awaitFailure()).contains("other fields or tables", "withVersion(2)");
    stopAll();
    fill(second.withVersion(2), 2, handler);

    assertThat(await(ViewReader.of(system, second).count(ORDERS.by(NAME)))).isEqualTo(1);
    assertThat(await(ViewReader.of(system, second).get("a"))).hasValue(1L);
    assertThat(lateTables()).containsExactly("orders");
    clear(false);
    fill(second.withVersion(2), 2, handler);
    assertThat(lateTables()).isEmpty();
    fill(first.withVersion(3), 3, (rows, number) -> {});
    assertThat(lateTables()).containsExactly("orders");
  }

  private Stream<String> lateTables() throws Exception {
    var view = await(RaftStore.get(system).projections().status(name)).view().orElseThrow();
    return view.tables().stream().filter(TableSize::lacksEvents).map(TableSize::name);
  }

  @Test
  @DisplayName("a release with other types of keys is refused, as a writer and as a reader")
  void otherKeys() throws Exception {
    fill(shop(), 1, (rows, number) -> placeOrders(rows, 1));
    var changed = LINES.withKey(String.class, String.class);
    var view = View.of(name).withTable(ORDERS).withTable(changed).withVersion(2);

    spawn(RaftProjection.exactlyOnce(id, new Numbers(2), view, (rows, number) -> {}));

    assertThat(awaitFailure()).contains("Table lines", "text+number", "text+text", "ctl rebuild");
    assertThatThrownBy(() -> await(ViewReader.of(system, view).count(changed.byKey())))
        .hasMessageContaining("have the type text+number");
  }

  @Test
  @DisplayName("a condition of the wrong type is refused where it is written")
  void wrongConditions() {
    assertThatThrownBy(() -> LINES.byKey().within("o1", "1")).hasMessageContaining("part 2");
    assertThatThrownBy(() -> LINES.byKey().atLeast(1)).hasMessageContaining("[text, number]");
    assertThatThrownBy(() -> LINES.byKey().within("o1", 1).above(1)).hasMessageContaining("part 3");
    assertThatThrownBy(() -> LINES.byKey().above("o").within("o1")).hasMessageContaining("before");
    assertThatThrownBy(() -> ViewKey.of(UUID.randomUUID())).hasMessageContaining("java.util.UUID");
    assertThatThrownBy(() -> ViewReader.of(system, shop()).get("a"))
        .hasMessageContaining("only named tables");
  }

  @Test
  @DisplayName("the first read of a view that nothing fills logs a warning, and no later one does")
  void unfilled() {
    var view = View.of(name, Long.class);

    LoggingTestKit.warn("No projection has begun to fill view unfilled")
        .withOccurrences(1)
        .expect(
            system,
            () -> {
              assertThat(ViewReader.of(system, view).get("a").toCompletableFuture().join())
                  .isEmpty();
              return ViewReader.of(system, view).count(view.byKey()).toCompletableFuture().join();
            });
  }

  @Test
  @DisplayName("an instance with another name than its view logs one error, and ends")
  void otherName() throws Exception {
    spawn(
        RaftProjection.exactlyOnce(
                id, new Numbers(1), View.of("other", Long.class), (rows, number) -> {})
            .withRestartBackoff(SHORT, SHORT, 0));

    assertThat(awaitFailure()).contains("Use ProjectionId.of(\"other\", key)");
    assertThat(awaitReport(it -> it.hasEnded()).failuresInARow()).isEqualTo(1);
  }
}
