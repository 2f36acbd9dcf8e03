package io.pekkoraft.guide;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.Postgres;
import io.pekkoraft.internal.projection.view.StoredProjection;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.jdbc.javadsl.JdbcHandler;
import org.apache.pekko.projection.jdbc.javadsl.JdbcProjection;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the examples of docs/journal/projections.md and docs/journal/views.md, with Pekko
 * Projection's standard offset table.
 */
@FullTier
class ProjectionsTest {
  private static final int ACCOUNTS = 20;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final int port = FreePorts.next();

  private ActorSystem<Void> start(PersistenceSystems systems) {
    return systems.start(
        "node",
        """
        include "pekko-raft"
        pekko-raft.placement { replicas = 1 }
        pekko.remote.artery.canonical { hostname = 127.0.0.1, port = %1$s }
        pekko.cluster { seed-nodes = ["pekko://app@127.0.0.1:%1$s"], jmx.enabled = off }
        pekko.coordinated-shutdown.run-by-actor-system-terminate = off
        pekko.projection.jdbc.dialect = postgres-dialect
        pekko.projection.jdbc.blocking-jdbc-dispatcher.thread-pool-executor.fixed-pool-size = 4
        """
            .formatted(port));
  }

  private static CompletionStage<Account.Balance> deposit(ActorSystem<?> system, String id) {
    return ClusterSharding.get(system)
        .entityRefFor(Account.KEY, id)
        .askWithStatus(replyTo -> new Account.Deposit(5, replyTo), TIMEOUT);
  }

  /** Counts events without a check of its own, under one offset for all groups. */
  private static void startCounting(ActorSystem<?> system, String url) {
    var projection =
        JdbcProjection.exactlyOnce(
            ProjectionId.of("count", "all"),
            EventSourcedProvider.eventsBySlices(
                system, RaftReadJournal.Identifier(), "Account", 0, 1023),
            () -> Transaction.begin(url),
            () ->
                JdbcHandler.fromFunction((transaction, envelope) -> {
                  try (var statement = transaction.connection().createStatement()) {
                    statement.execute("UPDATE seen SET events = events + 1");
                  } catch (SQLException e) {
                    throw new IllegalStateException(e);
                  }
                }),
            system);
    system.systemActorOf(ProjectionBehavior.create(projection), "count", Props.empty());
  }

  /** Continues the projection that counts, and returns the sequence numbers that it will get. */
  private static List<Long> startPublishing(ActorSystem<?> system, String url) throws Exception {
    var id = ProjectionId.of("count", "all");
    var source =
        EventSourcedProvider.eventsBySlices(
            system, RaftReadJournal.Identifier(), "Account", 0, 1023);
    var numbers = new CopyOnWriteArrayList<Long>();
    var projection =
        Publisher.projection(
            id,
            Publisher.continuing(id, source, url),
            envelope -> {
              numbers.add(envelope.sequenceNr());
              return CompletableFuture.completedFuture(Done.done());
            });
    system.systemActorOf(ProjectionBehavior.create(projection), "publish", Props.empty());
    var stored = StoredProjection.of(PluginStore.get(system), id.name());
    awaitValue(() -> await(stored.state(Optional.empty())), state -> !state.offsets().isEmpty());
    return numbers;
  }

  private static void expectBalances(ActorSystem<?> system, long cents) throws Exception {
    var journal =
        PersistenceQuery.get(system)
            .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier());
    assertThat(await(journal.currentPersistenceIds().runWith(Sink.seq(), system)))
        .as("A view is no entity")
        .hasSize(ACCOUNTS);
    var balances = new Balances(system);
    awaitValue(
        () ->
            await(
                balances
                    .changedSince(Instant.EPOCH)
                    .map(row -> row.value().cents())
                    .runWith(Sink.seq(), system)),
        Collections.nCopies(ACCOUNTS, cents)::equals);
    assertThat(await(balances.of("a0")).map(Balances.Balance::cents)).contains(cents);
    var first = await(balances.richest(Optional.empty()));
    assertThat(await(balances.richest(first.nextPageToken())).rows())
        .hasSize(10)
        .doesNotContainAnyElementsOf(first.rows());
  }

  @Test
  @DisplayName(
      "the read sides are exact, and continue from their offsets when the application restarts")
  void exact(@TempDir Path directory) throws Exception {

    try (var postgres = Postgres.start();
        var systems = new PersistenceSystems(directory)) {
      postgres.execute("CREATE TABLE balances (id text PRIMARY KEY, seq_nr bigint, cents bigint)");
      postgres.execute("CREATE TABLE seen AS SELECT 0 AS events");
      for (var round : List.of(1, 2)) {
        var system = start(systems);
        Account.init(system);
        await(
            JdbcProjection.createTablesIfNotExists(
                () -> Transaction.begin(postgres.url()), system));
        var published =
            round == 2
                ? Optional.of(startPublishing(system, postgres.url()))
                : Optional.<List<Long>>empty();
        BalanceTable.start(system, postgres.url());
        startCounting(system, postgres.url());
        Balances.start(system);

        for (var account = 0; account < ACCOUNTS; account++) {
          var id = "a" + account * 7919;
          var balance = deposit(system, id);
          assertThat(await(balance).cents()).isEqualTo(5 * round);
        }

        var events = round * ACCOUNTS;
        var expected = Map.of("" + events, "" + 5 * events);
        expectBalances(system, 5 * round);
        if (published.isPresent()) {
          assertThat(awaitValue(published::get, numbers -> numbers.size() >= ACCOUNTS))
              .containsOnly(2L);
        }
        awaitValue(
            () -> postgres.pairs("SELECT events, (SELECT sum(cents) FROM balances) FROM seen"),
            expected::equals);
        PersistenceSystems.stop(system);
      }
      assertThat(
              postgres.pairs(
                  "SELECT projection_name, manifest FROM" + " pekko_projection_offset_store"))
          .containsEntry("count", "SEQ");
    }
  }
}
