package io.pekkoraft.bench.application;

import io.pekkoraft.Effect;
import io.pekkoraft.guide.OrderBook;
import io.pekkoraft.guide.OrderBook.Event;
import io.pekkoraft.guide.OrderBookSql;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.EventEnvelope;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.jdbc.javadsl.JdbcHandler;
import org.apache.pekko.projection.jdbc.javadsl.JdbcProjection;

/** Builds the read model of the example OrderBook, as a view or with the SQL in its comments. */
record OrderBooks(ActorSystem<?> system, ViewStore store) {
  private static final String TAG = "order-book";
  private static final int EVENTS_PER_WRITE = 100;
  private static final int EVENTS_PER_CUSTOMER = 20;

  private record Write(List<Event> events, CompletableFuture<Void> done) {}

  private static final class History extends EventSourcedBehavior<Write, Event, String> {
    History() {
      super(PersistenceId.of("Customer", "all"));
    }

    @Override
    public String emptyState() {
      return "";
    }

    @Override
    public CommandHandler<Write, Event, String> commandHandler() {
      return (state, write) ->
          Effect().persist(write.events()).thenRun(() -> write.done().complete(null));
    }

    @Override
    public EventHandler<String, Event> eventHandler() {
      return (state, event) -> state;
    }

    @Override
    public Set<String> tagsFor(Event event) {
      return Set.of(TAG);
    }
  }

  /** Puts the events into the journal. */
  void write(int events) {
    var history = OrderBookSql.history(events, events / EVENTS_PER_CUSTOMER);
    var entity = system.systemActorOf(new History(), "history", Props.empty());
    for (var first = 0; first < events; first += EVENTS_PER_WRITE) {
      var write =
          new Write(
              history.subList(first, Math.min(events, first + EVENTS_PER_WRITE)),
              new CompletableFuture<>());
      entity.tell(write);
      write.done().join();
    }
  }

  /** The result has the time, and the rows of the three tables together. */
  Views.Result build(String name, ViewStore.Mode mode, int events) throws Exception {
    var projection =
        store instanceof JdbcViewStore jdbc ? intoSql(jdbc, name, mode) : intoView(name);
    var commit =
        new ObservedProjection<>(system, projection, envelope -> {})
            .stopAfter(it -> it.sequenceNr() == events, ObservedProjection.PATIENCE);
    return new Views.Result(
        store instanceof JdbcViewStore jdbc ? rowsIn(jdbc) : rowsOf(name),
        commit.nanos(),
        List.of());
  }

  private static View<Void> viewOf(String name) {
    return View.of(name)
        .withTable(OrderBook.CUSTOMERS)
        .withTable(OrderBook.ORDERS)
        .withTable(OrderBook.LINES);
  }

  private Projection<EventEnvelope<Event>> intoView(String name) {
    return RaftProjection.exactlyOnce(
        ProjectionId.of(name, TAG),
        EventSourcedProvider.<Event>eventsByTag(system, RaftReadJournal.Identifier(), TAG),
        viewOf(name),
        (rows, envelope) -> OrderBook.process(rows, envelope.event()));
  }

  private long rowsOf(String name) {
    var reader = ViewReader.of(system, viewOf(name));
    return viewOf(name).tables().stream()
        .mapToLong(it -> reader.count(it.byKey()).toCompletableFuture().join())
        .sum();
  }

  private Projection<EventEnvelope<Event>> intoSql(
      JdbcViewStore jdbc, String name, ViewStore.Mode mode) throws IOException, SQLException {
    var sql =
        new OrderBookSql(
            Path.of(
                System.getProperty("bench.home"),
                "../src/test/java/io/pekkoraft/guide/OrderBook.java"));
    try (var connection = jdbc.connection();
        var statement = connection.createStatement()) {
      statement.execute("drop table if exists customers, orders, lines");
      sql.createTables(connection);
    }
    var journal =
        mode == ViewStore.Mode.GROUPED ? jdbc.readJournal() : JdbcViewStore.TUNED_READ_JOURNAL;
    var handler =
        new JdbcHandler<List<EventEnvelope<Event>>, JdbcViewStore.Session>() {
          @Override
          public void process(JdbcViewStore.Session session, List<EventEnvelope<Event>> group)
              throws SQLException {
            for (var envelope : group) {
              sql.process(session.connection(), envelope.event());
            }
          }
        };
    return JdbcProjection.groupedWithin(
            ProjectionId.of(name, TAG),
            EventSourcedProvider.<Event>eventsByTag(system, journal, TAG),
            jdbc::begin,
            () -> handler,
            system)
        .withGroup(JdbcViewStore.GROUP, Duration.ofMillis(500));
  }

  private static long rowsIn(JdbcViewStore jdbc) throws SQLException {
    try (var connection = jdbc.connection();
        var statement = connection.createStatement()) {
      var sum =
          statement.executeQuery(
              "select (select count(*) from customers) + (select count(*) from orders) + (select"
                  + " count(*) from lines)");
      sum.next();
      return sum.getLong(1);
    }
  }
}
