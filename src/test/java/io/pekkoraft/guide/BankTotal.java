package io.pekkoraft.guide;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.javadsl.GetObjectResult;
import org.apache.pekko.stream.RestartSettings;
import org.apache.pekko.stream.javadsl.RestartSource;
import org.apache.pekko.stream.javadsl.Source;

/** A read side without a database: the sum of all {@link Account}s, as a durable state. */
final class BankTotal {
  private static final String ID = "BankTotal|all";

  private final RaftReadJournal journal;
  private final DurableStateUpdateStore<Total> store;

  @SuppressWarnings("unchecked") // Pekko's registry takes a raw class.
  BankTotal(ActorSystem<?> system) {
    journal =
        PersistenceQuery.get(system)
            .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier());
    store =
        DurableStateStoreRegistry.get(system)
            .getDurableStateStoreFor(DurableStateUpdateStore.class, "pekko-raft.persistence.state");
  }

  record Total(long cents, long offset) implements CborSerializable {}

  CompletionStage<Long> cents() {
    return store.getObject(ID).thenApply(stored -> stored.value().map(Total::cents).orElse(0L));
  }

  Source<GetObjectResult<Total>, NotUsed> follow() {
    return RestartSource.withBackoff(
        RestartSettings.create(Duration.ofSeconds(1), Duration.ofSeconds(30), 0.2),
        () -> Source.completionStage(store.getObject(ID)).flatMapConcat(this::followFrom));
  }

  private Source<GetObjectResult<Total>, NotUsed> followFrom(GetObjectResult<Total> stored) {
    var offset = Offset.sequence(stored.value().map(Total::offset).orElse(0L));
    return journal
        .<Account.Changed>eventsBySlices("Account", 0, 1023, offset)
        .groupedWithin(1000, Duration.ofMillis(100))
        .scanAsync(stored, this::add);
  }

  private CompletionStage<GetObjectResult<Total>> add(
      GetObjectResult<Total> stored, List<EventEnvelope<Account.Changed>> batch) {
    var before = stored.value().map(Total::cents).orElse(0L);
    var change = batch.stream().mapToLong(envelope -> envelope.event().cents()).sum();
    var last = (Sequence) batch.get(batch.size() - 1).offset();
    var total = new Total(before + change, last.value());
    var revision = stored.revision() + 1;
    return store
        .upsertObject(ID, revision, total, "")
        .thenApply(done -> new GetObjectResult<>(Optional.of(total), revision));
  }
}
