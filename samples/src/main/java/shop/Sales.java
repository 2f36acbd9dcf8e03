package shop;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.persistence.RaftOffset;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.javadsl.GetObjectResult;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.RestartSettings;
import org.apache.pekko.stream.javadsl.RestartSource;
import org.apache.pekko.stream.javadsl.Source;

/**
 * A projection: the units sold of each product. The report and its offset are one durable state, so
 * each event counts once, also after a crash or a restore.
 */
final class Sales {
  private static final String ID = "Sales|all";
  private static final RestartSettings RESTARTS =
      RestartSettings.create(Duration.ofSeconds(1), Duration.ofSeconds(30), 0.2);

  private final RaftReadJournal journal;
  private final DurableStateUpdateStore<Report> store;

  record Report(Map<String, Long> sold, RaftOffset offset) implements CborSerializable {}

  @SuppressWarnings("unchecked")
  Sales(ActorSystem<?> system) {
    journal =
        PersistenceQuery.get(system)
            .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier());
    store =
        DurableStateStoreRegistry.get(system)
            .getDurableStateStoreFor(DurableStateUpdateStore.class, "pekko-raft.persistence.state");
  }

  /** Reads the report, on any node. It may lack the latest sales. */
  CompletionStage<Map<String, Long>> sold() {
    return store.getObject(ID).thenApply(Sales::soldIn);
  }

  /** An actor that keeps the report up to date until it stops. */
  Behavior<NotUsed> projection() {
    return Behaviors.setup(
        context -> {
          RestartSource.withBackoff(
                  RESTARTS,
                  () -> Source.completionStage(store.getObject(ID)).flatMapConcat(this::follow))
              .run(Materializer.createMaterializer(context));
          return Behaviors.ignore();
        });
  }

  private Source<GetObjectResult<Report>, NotUsed> follow(GetObjectResult<Report> stored) {
    var offset = stored.value().<Offset>map(Report::offset).orElse(Offset.noOffset());
    return journal
        .<Product.Event>eventsBySlices(Product.KEY.name(), 0, 1023, offset)
        .groupedWithin(1000, Duration.ofMillis(100))
        .scanAsync(stored, this::add);
  }

  private CompletionStage<GetObjectResult<Report>> add(
      GetObjectResult<Report> stored, List<EventEnvelope<Product.Event>> batch) {
    var sold = soldIn(stored);
    for (var envelope : batch) {
      if (envelope.event() instanceof Product.Sold sale) {
        var product = PersistenceId.extractEntityId(envelope.persistenceId());
        sold.merge(product, (long) sale.units(), Long::sum);
      }
    }
    var report = new Report(sold, (RaftOffset) batch.get(batch.size() - 1).offset());
    // The store refuses a revision that does not follow the last, so a second writer does no harm.
    var revision = stored.revision() + 1;
    return store
        .upsertObject(ID, revision, report, "")
        .thenApply(done -> new GetObjectResult<>(Optional.of(report), revision));
  }

  private static Map<String, Long> soldIn(GetObjectResult<Report> stored) {
    return new TreeMap<>(stored.value().map(Report::sold).orElse(Map.of()));
  }
}
