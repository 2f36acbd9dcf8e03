package io.pekkoraft.guide;

import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import java.sql.SQLException;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.sharding.typed.javadsl.ShardedDaemonProcess;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.jdbc.javadsl.JdbcHandler;
import org.apache.pekko.projection.jdbc.javadsl.JdbcProjection;

/** Keeps the balance of each {@link Account} in a table of PostgreSQL. */
final class BalanceTable extends JdbcHandler<EventEnvelope<Account.Changed>, Transaction> {
  static void start(ActorSystem<?> system, String url) {
    var ranges = EventSourcedProvider.sliceRanges(system, RaftReadJournal.Identifier(), 4);
    ShardedDaemonProcess.get(system)
        .init(
            ProjectionBehavior.Command.class,
            "balances",
            ranges.size(),
            number -> ProjectionBehavior.create(projection(system, url, ranges.get(number))),
            ProjectionBehavior.stopMessage());
  }

  static Projection<EventEnvelope<Account.Changed>> projection(
      ActorSystem<?> system, String url, Pair<Integer, Integer> slices) {
    return JdbcProjection.exactlyOnce(
        ProjectionId.of("balances", slices.first() + "-" + slices.second()),
        EventSourcedProvider.eventsBySlices(
            system, RaftReadJournal.Identifier(), "Account", slices.first(), slices.second()),
        () -> Transaction.begin(url),
        BalanceTable::new,
        system);
  }

  @Override
  public void process(Transaction transaction, EventEnvelope<Account.Changed> envelope)
      throws SQLException {
    var sql =
        """
        INSERT INTO balances (id, seq_nr, cents) VALUES (?, ?, ?) ON CONFLICT (id) DO UPDATE
        SET seq_nr = excluded.seq_nr, cents = balances.cents + excluded.cents
        WHERE balances.seq_nr < excluded.seq_nr
        """;
    try (var upsert = transaction.connection().prepareStatement(sql)) {
      upsert.setString(1, envelope.persistenceId());
      upsert.setLong(2, envelope.sequenceNr());
      upsert.setLong(3, envelope.event().cents());
      upsert.executeUpdate();
    }
  }
}
