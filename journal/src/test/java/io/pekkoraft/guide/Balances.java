package io.pekkoraft.guide;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewIndex;
import io.pekkoraft.projection.ViewRow;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ShardedProjection;
import io.pekkoraft.projection.javadsl.ViewPage;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.projection.javadsl.ViewTransaction;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.stream.javadsl.Source;

/** A view with the balance of each {@link Account}. */
final class Balances {
  record Balance(long cents, Instant changedAt) implements CborSerializable {}

  static final ViewIndex<Balance, Number> CENTS = ViewIndex.number("cents", Balance::cents);
  static final ViewIndex<Balance, Instant> CHANGED_AT =
      ViewIndex.instant("changed-at", Balance::changedAt);
  static final View<Balance> VIEW =
      View.of("balances", Balance.class).withIndex(CENTS).withIndex(CHANGED_AT);

  static void process(ViewTransaction<Balance> rows, EventEnvelope<Account.Changed> envelope) {
    var account = envelope.persistenceId();
    var cents = rows.get(account).map(Balance::cents).orElse(0L) + envelope.event().cents();
    rows.put(account, new Balance(cents, Instant.ofEpochMilli(envelope.timestamp())));
  }

  static Projection<EventEnvelope<Account.Changed>> projection(
      ActorSystem<?> system, ProjectionId id, int minSlice, int maxSlice) {
    return RaftProjection.exactlyOnce(
        id,
        EventSourcedProvider.eventsBySlices(
            system, RaftReadJournal.Identifier(), "Account", minSlice, maxSlice),
        VIEW,
        Balances::process);
  }

  static void start(ActorSystem<?> system) {
    ShardedProjection.init(
        system, VIEW.name(), 4, (id, min, max) -> projection(system, id, min, max));
  }

  private final ViewReader<Balance> reader;

  Balances(ActorSystem<?> system) {
    reader = ViewReader.of(system, VIEW);
  }

  CompletionStage<Optional<Balance>> of(String account) {
    return reader.get("Account|" + account);
  }

  CompletionStage<ViewPage<Balance>> richest(Optional<String> pageToken) {
    var query = VIEW.by(CENTS).above(0).descending();
    return reader.page(pageToken.map(query::after).orElse(query), 10);
  }

  Source<ViewRow<Balance>, NotUsed> changedSince(Instant time) {
    return reader.stream(VIEW.by(CHANGED_AT).atLeast(time));
  }
}
