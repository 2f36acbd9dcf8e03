package io.pekkoraft.bench.application;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.bench.application.Account.Deposited;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ShardedProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.EventEnvelope;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;

/** Views in the event store, which {@link RaftProjection} fills. */
record RaftViewStore(ActorSystem<?> system) implements ViewStore {
  private static final Duration WAIT = Duration.ofSeconds(30);

  private static final View<Long> BALANCE_VIEW = View.of(BALANCES, Long.class);

  /** The instances of the projection of {@link #BALANCES} that have started on this node. */
  static final Set<ProjectionId> BALANCE_INSTANCES = ConcurrentHashMap.newKeySet();

  public record Counter(long cents) implements CborSerializable {}

  @Override
  public String readJournal() {
    return RaftReadJournal.Identifier();
  }

  @Override
  public Projection<EventEnvelope<Deposited>> projection(String view, Mode mode) {
    return RaftProjection.exactlyOnce(
        ProjectionId.of(view, Account.TAG),
        EventSourcedProvider.<Deposited>eventsByTag(system, readJournal(), Account.TAG),
        View.of(view, Counter.class),
        (rows, envelope) ->
            rows.update(
                ViewStore.keyOf(envelope.event()),
                new Counter(0),
                row -> new Counter(row.cents() + envelope.event().cents())));
  }

  @Override
  public CompletionStage<Long> read(String view, String key) {
    return ViewReader.of(system, View.of(view, Counter.class))
        .get(key)
        .thenApply(row -> row.map(Counter::cents).orElse(0L));
  }

  /** Follows each deposit with a wait for the view of all events, and with a read of its row. */
  LoadGenerator.Bank readingAfter(LoadGenerator.Bank bank) {
    var reader = ViewReader.of(system, View.of(ViewsBenchmark.COMPLETE_VIEW, Counter.class));
    return (id, command) ->
        bank.ask(id, command)
            .thenCompose(balance -> {
              var key = ViewStore.keyOf(new Deposited(1, balance.lastMemo(), true));
              var sequenceNr = balance.cents(); // Each deposit has one cent.
              return reader
                  .awaitEvent(Account.persistenceIdOf(id).id(), sequenceNr, WAIT)
                  .thenCompose(done -> reader.get(key))
                  .thenApply(row -> row.map(found -> balance).orElseThrow());
            });
  }

  @Override
  public Map<String, Long> readAll(String name) {
    var view = View.of(name, Counter.class);
    var counters = new HashMap<String, Long>();
    ViewReader.of(system, view).stream(view.byKey())
        .runForeach(row -> counters.put(row.key(), row.value().cents()), system)
        .toCompletableFuture()
        .join();
    return counters;
  }

  @Override
  public void startBalances() {
    ShardedProjection.init(
        system,
        BALANCES,
        2,
        (id, minSlice, maxSlice) -> {
          BALANCE_INSTANCES.add(id);
          return RaftProjection.exactlyOnce(
              id,
              EventSourcedProvider.<Deposited>eventsBySlices(
                  system, readJournal(), Account.TYPE, minSlice, maxSlice),
              BALANCE_VIEW,
              (rows, envelope) ->
                  rows.update(
                      envelope.persistenceId(), 0L, cents -> cents + envelope.event().cents()));
        });
  }

  /** Follows each deposit with a wait for the view of the balances, and with a read of its row. */
  LoadGenerator.Bank readingBalanceAfter(LoadGenerator.Bank bank) {
    var reader = ViewReader.of(system, BALANCE_VIEW);
    return (id, command) ->
        bank.ask(id, command)
            .thenCompose(balance -> {
              var persistenceId = Account.persistenceIdOf(id).id();
              var sequenceNr = balance.cents(); // Each deposit has one cent.
              return reader
                  .awaitEvent(persistenceId, sequenceNr, WAIT)
                  .thenCompose(done -> reader.get(persistenceId))
                  .thenApply(row -> row.filter(cents -> cents >= balance.cents()))
                  .thenApply(row -> row.map(found -> balance).orElseThrow());
            });
  }

  @Override
  public long sumOfBalances() {
    return ViewReader.of(system, BALANCE_VIEW).stream(BALANCE_VIEW.byKey())
        .runFold(0L, (sum, row) -> sum + row.value(), system)
        .toCompletableFuture()
        .join();
  }
}
