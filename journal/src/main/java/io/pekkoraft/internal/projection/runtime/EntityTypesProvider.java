package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.stream.javadsl.Source;
import scala.Function0;
import scala.Option;
import scala.concurrent.Future;
import scala.jdk.javaapi.OptionConverters;

/**
 * The source provider that {@code RaftProjection.eventsBySlices} returns, for both the Java and the
 * Scala API. It reads several entity types in one query, whereas Pekko's own provider accepts only
 * one entity type.
 */
public final class EntityTypesProvider<E> extends SourceProvider<Offset, EventEnvelope<E>>
    implements org.apache.pekko.projection.scaladsl.SourceProvider<Offset, EventEnvelope<E>> {
  private final RaftReadJournal journal;
  private final List<String> entityTypes;
  private final int minSlice;
  private final int maxSlice;

  public EntityTypesProvider(
      ActorSystem<?> system,
      String readJournalPluginId,
      List<String> entityTypes,
      int minSlice,
      int maxSlice) {
    this.journal =
        PersistenceQuery.get(system).getReadJournalFor(RaftReadJournal.class, readJournalPluginId);
    this.entityTypes = List.copyOf(entityTypes);
    this.minSlice = minSlice;
    this.maxSlice = maxSlice;
  }

  @Override
  public CompletionStage<Source<EventEnvelope<E>, NotUsed>> source(
      Supplier<CompletionStage<Optional<Offset>>> offset) {
    return offset
        .get()
        .thenApply(stored ->
            journal.eventsBySlices(
                entityTypes, minSlice, maxSlice, stored.orElse(Offset.noOffset())));
  }

  @Override
  public Future<org.apache.pekko.stream.scaladsl.Source<EventEnvelope<E>, NotUsed>> source(
      Function0<Future<Option<Offset>>> offset) {
    Supplier<CompletionStage<Optional<Offset>>> forJava =
        () -> PayloadCodec.toJava(offset.apply()).thenApply(OptionConverters::toJava);
    return PluginStore.toScala(source(forJava).thenApply(Source::asScala));
  }

  @Override
  public Offset extractOffset(EventEnvelope<E> envelope) {
    return envelope.offset();
  }

  @Override
  public long extractCreationTime(EventEnvelope<E> envelope) {
    return envelope.timestamp();
  }
}
