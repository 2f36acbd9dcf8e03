package io.pekkoraft.sharding.durability;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.guide.Transaction;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.cluster.sharding.typed.javadsl.ShardedDaemonProcess;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.EventEnvelope;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.jdbc.javadsl.JdbcHandler;
import org.apache.pekko.projection.jdbc.javadsl.JdbcProjection;

/**
 * Like {@link LedgerNode}, with Pekko Cluster Sharding on the replicated journal. If {@code
 * ledgers.database} is set, a projection by tag folds the events into that database.
 */
final class PlainLedgerNode {
  private static final EntityTypeKey<Ledger.Command> KEY =
      EntityTypeKey.create(Ledger.Command.class, "Ledger");
  private static final Duration TIMEOUT = Duration.ofSeconds(Long.getLong("ledgers.timeout", 5));

  /** With Pekko's default of stable-after, shards would not return between two kills. */
  private static final String SETTINGS =
      """
      include "pekko-raft-cluster"
      include "pekko-raft-persistence"
      pekko.cluster.split-brain-resolver.stable-after = 5s
      pekko.cluster.sharding.number-of-shards = 30
      pekko.cluster.sharded-daemon-process.keep-alive-interval = 2s
      pekko.projection.jdbc.dialect = postgres-dialect
      pekko.projection.jdbc.blocking-jdbc-dispatcher.thread-pool-executor.fixed-pool-size = 3
      """;

  private PlainLedgerNode() {}

  public static void main(String[] args) {
    var replies = System.out;
    System.setOut(System.err);
    var system =
        ActorSystem.create(
            Behaviors.empty(), "ledgers", ConfigFactory.load(ConfigFactory.parseString(SETTINGS)));
    ClusterSharding.get(system)
        .init(Entity.of(KEY, context -> new PlainLedger(context.getEntityId())));
    Optional.ofNullable(System.getProperty("ledgers.database"))
        .ifPresent(url -> project(system, url));
    LedgerNode.serve(replies, words -> answer(system, words));
  }

  private static CompletionStage<?> answer(ActorSystem<?> system, String[] words) {
    return switch (words[1]) {
      case "get", "write" ->
          ClusterSharding.get(system)
              .entityRefFor(KEY, words[2])
              .<Ledger.State>ask(replyTo -> LedgerNode.command(words, replyTo), TIMEOUT)
              .thenApply(LedgerNode::text);
      case "fold" -> fold(system, words[2]).thenApply(LedgerNode::text);
      case "create-tables" ->
          JdbcProjection.createTablesIfNotExists(() -> Transaction.begin(words[2]), system);
      // Unlike the replicas, Cluster Sharding is ready only on a member of the cluster.
      default ->
          Cluster.get(system).selfMember().status() == MemberStatus.up()
              ? LedgerNode.answer(system, words)
              : CompletableFuture.completedStage("not a member");
    };
  }

  private static CompletionStage<Ledger.State> fold(ActorSystem<?> system, String id) {
    var rules = new Ledger();
    return PersistenceQuery.get(system)
        .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier())
        .currentEventsByPersistenceId("Ledger|" + id, 0, Long.MAX_VALUE)
        .map(envelope -> (Ledger.Written) envelope.event())
        .runFold(rules.emptyState(), rules.eventHandler()::apply, system);
  }

  private static void project(ActorSystem<?> system, String url) {
    ShardedDaemonProcess.get(system)
        .init(
            ProjectionBehavior.Command.class,
            "table",
            PlainLedger.TAGS.size(),
            number ->
                ProjectionBehavior.create(projection(system, url, PlainLedger.TAGS.get(number))),
            ProjectionBehavior.stopMessage());
  }

  private static Projection<EventEnvelope<Ledger.Written>> projection(
      ActorSystem<?> system, String url, String tag) {
    return JdbcProjection.groupedWithin(
            ProjectionId.of("table", tag),
            EventSourcedProvider.<Ledger.Written>eventsByTag(
                system, RaftReadJournal.Identifier(), tag),
            () -> Transaction.begin(url),
            Table::new,
            system)
        .withGroup(500, Duration.ofMillis(200));
  }

  /** Does not look at sequence numbers, so a repeated event shows in the table. */
  private static final class Table
      extends JdbcHandler<List<EventEnvelope<Ledger.Written>>, Transaction> {
    @Override
    public void process(Transaction transaction, List<EventEnvelope<Ledger.Written>> batch)
        throws SQLException {
      var sql =
          """
          INSERT INTO ledgers AS l VALUES (?, ?, 1, ?) ON CONFLICT (id) DO UPDATE SET
          writes = l.writes | excluded.writes, events = l.events + 1, bytes = l.bytes + excluded.bytes
          """;
      try (var upsert = transaction.connection().prepareStatement(sql)) {
        for (var envelope : batch) {
          upsert.setString(1, envelope.persistenceId());
          upsert.setLong(2, 1L << envelope.event().number());
          upsert.setLong(3, envelope.event().content().length);
          upsert.addBatch();
        }
        upsert.executeBatch();
      }
    }
  }
}
