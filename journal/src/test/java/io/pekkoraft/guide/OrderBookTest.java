package io.pekkoraft.guide;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.guide.OrderBook.Event;
import io.pekkoraft.guide.OrderBook.Line;
import io.pekkoraft.guide.OrderBook.Named;
import io.pekkoraft.guide.OrderBook.Placed;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.javadsl.InMemoryTables;
import io.pekkoraft.projection.javadsl.RaftProjection;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionId;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests the projection handler of {@link OrderBook} with in-memory tables. This is the unit test
 * that docs/journal/views.md describes.
 */
class OrderBookTest {
  private static final ActorTestKit KIT = ActorTestKit.create(ConfigFactory.empty());

  @AfterAll
  static void stop() {
    KIT.shutdownTestKit();
  }

  @Test
  void aNewNameReachesTheOrders() {
    var tables = InMemoryTables.of(KIT.system(), OrderBook.VIEW);
    var lines = List.of(new Line("tea", 450));

    tables.process(OrderBook::process, new Named("ann", "Ann"));
    tables.process(OrderBook::process, new Placed("o1", "ann", Instant.EPOCH, List.of(), lines));
    tables.process(OrderBook::process, new Named("ann", "Ann Lee"));

    var order = new OrderBook(tables.reader()).order("o1").toCompletableFuture().join();
    assertThat(order.orElseThrow().customerName()).isEqualTo("Ann Lee");
  }

  @Test
  @DisplayName("a handler's exception reaches the test, and leaves the tables as they were")
  void failure() {
    var tables = InMemoryTables.of(KIT.system(), OrderBook.VIEW);

    assertThatThrownBy(() ->
            tables.process(
                (rows, event) -> {
                  OrderBook.process(rows, event);
                  throw new IOException("Bad event");
                },
                new Named("ann", "Ann")))
        .isInstanceOf(IOException.class);

    assertThat(tables.reader().count(OrderBook.CUSTOMERS.byKey()).toCompletableFuture().join())
        .isZero();
  }

  static Projection<EventEnvelope<Event>> projection(
      ActorSystem<?> system, ProjectionId id, int minSlice, int maxSlice) {
    return RaftProjection.exactlyOnce(
        id,
        RaftProjection.<Event>eventsBySlices(
            system, RaftReadJournal.Identifier(), List.of("Customer", "Order"), minSlice, maxSlice),
        OrderBook.VIEW,
        (rows, envelope) -> OrderBook.process(rows, envelope.event()));
  }
}
