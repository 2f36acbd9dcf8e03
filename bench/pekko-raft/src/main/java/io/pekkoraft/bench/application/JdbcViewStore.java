package io.pekkoraft.bench.application;

import com.zaxxer.hikari.HikariDataSource;
import io.pekkoraft.bench.application.Account.Deposited;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.japi.function.Function;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.EventEnvelope;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.jdbc.JdbcSession;
import org.apache.pekko.projection.jdbc.javadsl.JdbcHandler;
import org.apache.pekko.projection.jdbc.javadsl.JdbcProjection;

/** Views in tables of the journal's PostgreSQL server, which {@link JdbcProjection} fills. */
final class JdbcViewStore implements ViewStore {
  static final int GROUP = 500;
  static final String TUNED_READ_JOURNAL = "tuned-read-journal";
  private static final String UPSERT =
      "insert into %s as counter values (?, ?) on conflict (id) do update set cents = counter.cents"
          + " + excluded.cents";

  private final ActorSystem<?> system;
  private final HikariDataSource pool = new HikariDataSource();

  JdbcViewStore(ActorSystem<?> system) {
    this.system = system;
    var settings =
        system.settings().config().getConfig("pekko-persistence-jdbc.shared-databases.slick.db");
    pool.setJdbcUrl(settings.getString("url"));
    pool.setUsername(settings.getString("user"));
    JdbcProjection.createTablesIfNotExists(this::begin, system).toCompletableFuture().join();
  }

  @Override
  public String readJournal() {
    return "jdbc-read-journal";
  }

  private void createTable(String view) throws SQLException {
    try (var connection = pool.getConnection();
        var statement = connection.createStatement()) {
      statement.execute(
          "create table if not exists "
              + view
              + " (id text collate \"C\" primary key, cents bigint not null)");
    }
  }

  @Override
  public Projection<EventEnvelope<Deposited>> projection(String view, Mode mode)
      throws SQLException {
    createTable(view);
    var id = ProjectionId.of(view, Account.TAG);
    var isTuned = mode == Mode.GROUPED_TUNED || mode == Mode.BATCHED_TUNED;
    var source =
        EventSourcedProvider.<Deposited>eventsByTag(
            system, isTuned ? TUNED_READ_JOURNAL : readJournal(), Account.TAG);
    var upsert = UPSERT.formatted(view);
    if (mode == Mode.EXACTLY_ONCE) {
      BiConsumer<Session, EventEnvelope<Deposited>> handler =
          (session, envelope) -> session.upsertEach(upsert, List.of(envelope));
      return JdbcProjection.exactlyOnce(
          id, source, this::begin, () -> JdbcHandler.fromFunction(handler), system);
    }
    BiConsumer<Session, List<EventEnvelope<Deposited>>> handler =
        mode == Mode.BATCHED_TUNED
            ? (session, group) -> session.upsertBatch(upsert, group)
            : (session, group) -> session.upsertEach(upsert, group);
    return JdbcProjection.groupedWithin(
            id, source, this::begin, () -> JdbcHandler.fromFunction(handler), system)
        .withGroup(GROUP, Duration.ofMillis(500));
  }

  @Override
  public CompletionStage<Long> read(String view, String key) {
    return CompletableFuture.supplyAsync(
        () -> {
          try (var connection = pool.getConnection();
              var query =
                  connection.prepareStatement("select cents from " + view + " where id = ?")) {
            query.setString(1, key);
            var row = query.executeQuery();
            return row.next() ? row.getLong(1) : 0;
          } catch (SQLException e) {
            throw new IllegalStateException(e);
          }
        },
        system.dispatchers().lookup(DispatcherSelector.blocking()));
  }

  @Override
  public Map<String, Long> readAll(String view) throws SQLException {
    var counters = new HashMap<String, Long>();
    try (var connection = pool.getConnection();
        var query = connection.createStatement()) {
      for (var rows = query.executeQuery("select id, cents from " + view); rows.next(); ) {
        counters.put(rows.getString(1), rows.getLong(2));
      }
    }
    return counters;
  }

  @Override
  public void startBalances() throws SQLException {
    createTable(BALANCES);
    var upsert = UPSERT.formatted(BALANCES);
    BiConsumer<Session, EventEnvelope<Deposited>> handler =
        (session, envelope) ->
            session.upsert(upsert, envelope.persistenceId(), envelope.event().cents());
    var projection =
        JdbcProjection.exactlyOnce(
            ProjectionId.of(BALANCES, Account.TAG),
            EventSourcedProvider.<Deposited>eventsByTag(system, readJournal(), Account.TAG),
            this::begin,
            () -> JdbcHandler.fromFunction(handler),
            system);
    system.systemActorOf(ProjectionBehavior.create(projection), BALANCES, Props.empty());
  }

  @Override
  public long sumOfBalances() throws SQLException {
    return readAll(BALANCES).values().stream().mapToLong(Long::longValue).sum();
  }

  Connection connection() throws SQLException {
    return pool.getConnection();
  }

  Session begin() {
    try {
      var connection = pool.getConnection();
      connection.setAutoCommit(false);
      return new Session(connection);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  record Session(Connection connection) implements JdbcSession {
    void upsert(String upsert, String key, long cents) {
      try (var statement = connection.prepareStatement(upsert)) {
        statement.setString(1, key);
        statement.setLong(2, cents);
        statement.executeUpdate();
      } catch (SQLException e) {
        throw new IllegalStateException(e);
      }
    }

    void upsertEach(String upsert, List<EventEnvelope<Deposited>> group) {
      try (var statement = connection.prepareStatement(upsert)) {
        for (var envelope : group) {
          statement.setString(1, ViewStore.keyOf(envelope.event()));
          statement.setLong(2, envelope.event().cents());
          statement.executeUpdate();
        }
      } catch (SQLException e) {
        throw new IllegalStateException(e);
      }
    }

    /** The driver joins a batch to statements of many rows, which must not have a key twice. */
    void upsertBatch(String upsert, List<EventEnvelope<Deposited>> group) {
      var sums = new TreeMap<String, Long>();
      group.forEach(it -> sums.merge(ViewStore.keyOf(it.event()), it.event().cents(), Long::sum));
      try (var statement = connection.prepareStatement(upsert)) {
        for (var sum : sums.entrySet()) {
          statement.setString(1, sum.getKey());
          statement.setLong(2, sum.getValue());
          statement.addBatch();
        }
        statement.executeBatch();
      } catch (SQLException e) {
        throw new IllegalStateException(e);
      }
    }

    @Override
    public <R> R withConnection(Function<Connection, R> action) throws Exception {
      return action.apply(connection);
    }

    @Override
    public void commit() throws SQLException {
      connection.commit();
    }

    @Override
    public void rollback() throws SQLException {
      connection.rollback();
    }

    @Override
    public void close() throws SQLException {
      connection.close();
    }
  }
}
