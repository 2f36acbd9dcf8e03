package io.pekkoraft.internal.store.plugin.query;

import com.typesafe.config.Config;
import io.pekkoraft.internal.store.EventRequest.Describe;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Kind;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.plugin.PluginSections;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.internal.store.plugin.query.FeedSources.Element;
import io.pekkoraft.internal.store.plugin.query.FeedSources.Mode;
import io.pekkoraft.internal.store.reader.FeedQuery;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.journal.EventAdapters;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.OptionConverters;

/**
 * The read journal of the event store (this library's replicated storage for persistent actors). It
 * implements Pekko's Java query interfaces. The queries that return a stream read the stored events
 * or persistence ids through {@link FeedSources}. Deserialization and event adapters run inside the
 * query's stream.
 */
final class ReplicatedReadJournal implements RaftReadJournal {
  private final ExtendedActorSystem system;
  private final PluginStore store;
  private final Persistence persistence;
  private final EventAdapters adapters;

  private record Adapted(Object event, Option<Object> metadata) {}

  ReplicatedReadJournal(ExtendedActorSystem system, Config section, String path) {
    this.system = system;
    this.store = PluginStore.of(system, section, path);
    this.persistence = Persistence.get(system);
    this.adapters = persistence.adaptersFor(PluginSections.writePluginOf(section));
  }

  @Override
  public Source<String, NotUsed> persistenceIds() {
    return ids(Mode.LIVE);
  }

  @Override
  public Source<String, NotUsed> currentPersistenceIds() {
    return ids(Mode.CURRENT);
  }

  @Override
  public Source<EventEnvelope, NotUsed> eventsByPersistenceId(
      String persistenceId, long from, long to) {
    return byId(persistenceId, from, to, Mode.LIVE);
  }

  @Override
  public Source<EventEnvelope, NotUsed> currentEventsByPersistenceId(
      String persistenceId, long from, long to) {
    return byId(persistenceId, from, to, Mode.CURRENT);
  }

  @Override
  public Source<EventEnvelope, NotUsed> eventsByTag(String tag, Offset offset) {
    return events(new Feed(Kind.EVENTS_BY_TAG, tag), offset, Mode.LIVE).map(this::envelope);
  }

  @Override
  public Source<EventEnvelope, NotUsed> currentEventsByTag(String tag, Offset offset) {
    return events(new Feed(Kind.EVENTS_BY_TAG, tag), offset, Mode.CURRENT).map(this::envelope);
  }

  @Override
  public <E>
      Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed> eventsBySlices(
          String entityType, int minSlice, int maxSlice, Offset offset) {
    return events(new Feed(Kind.EVENTS_BY_TYPE, entityType, minSlice, maxSlice), offset, Mode.LIVE)
        .map(this::typedEnvelope);
  }

  @Override
  public <E>
      Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed>
          currentEventsBySlices(String entityType, int minSlice, int maxSlice, Offset offset) {
    return events(
            new Feed(Kind.EVENTS_BY_TYPE, entityType, minSlice, maxSlice), offset, Mode.CURRENT)
        .map(this::typedEnvelope);
  }

  @Override
  public <E>
      Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed> eventsBySlices(
          List<String> entityTypes, int minSlice, int maxSlice, Offset offset) {
    return bySlices(entityTypes, minSlice, maxSlice, offset, Mode.LIVE);
  }

  @Override
  public <E>
      Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed>
          currentEventsBySlices(
              List<String> entityTypes, int minSlice, int maxSlice, Offset offset) {
    return bySlices(entityTypes, minSlice, maxSlice, offset, Mode.CURRENT);
  }

  /**
   * Returns the merged events of several entity types within a range of slices. The types are
   * sorted, so that their order in the application's list has no effect.
   */
  private <E> Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed> bySlices(
      List<String> entityTypes, int minSlice, int maxSlice, Offset offset, Mode mode) {
    var feeds =
        entityTypes.stream()
            .map(type -> new Feed(Kind.EVENTS_BY_TYPE, type, minSlice, maxSlice))
            .distinct()
            .sorted(Comparator.comparing(Feed::name))
            .toList();
    if (feeds.isEmpty() || feeds.size() > FeedQuery.MAX_FEEDS) {
      throw new IllegalArgumentException(
          "A query by slices must name from 1 to "
              + FeedQuery.MAX_FEEDS
              + " entity types, but names "
              + feeds.size()
              + ". To read all types, use allEvents.");
    }
    return FeedSources.of(store).read(feeds, offset, mode, this::adapted).map(this::typedEnvelope);
  }

  @Override
  public Source<String, NotUsed> currentPersistenceIds(Optional<String> afterId, long limit) {
    return FeedSources.of(store)
        .ids(id -> id.exists() && id.highestSequenceNr() > 0, afterId, limit);
  }

  @Override
  public int sliceForPersistenceId(String persistenceId) {
    return persistence.sliceForPersistenceId(persistenceId);
  }

  @Override
  public List<Pair<Integer, Integer>> sliceRanges(int numberOfRanges) {
    return persistence.getSliceRanges(numberOfRanges);
  }

  @Override
  public CompletionStage<Optional<Long>> currentLastSequenceNumberByPersistenceId(
      String persistenceId) {
    return store.forCaller(
        store
            .ask(new Describe(store.namespace().qualify(persistenceId)))
            .thenApply(id ->
                Optional.of(id.highestSequenceNr()).filter(highest -> id.exists() && highest > 0)));
  }

  @Override
  public CompletionStage<Optional<Instant>> timestampOf(String persistenceId, long sequenceNr) {
    return entryAt(persistenceId, sequenceNr)
        .map(entry -> Instant.ofEpochMilli(entry.timestamp()))
        .runWith(Sink.headOption(), system);
  }

  @Override
  public <E>
      CompletionStage<org.apache.pekko.persistence.query.typed.EventEnvelope<E>> loadEnvelope(
          String persistenceId, long sequenceNr) {
    return numbered(entryAt(persistenceId, sequenceNr))
        .runWith(Sink.headOption(), system)
        .thenApply(found ->
            typedEnvelope(
                found.orElseThrow(() ->
                    new NoSuchElementException(
                        persistenceId + " has no event " + sequenceNr + "."))));
  }

  @Override
  public Source<EventEnvelope, NotUsed> allEvents(Offset offset) {
    return events(new Feed(Kind.ALL_EVENTS, ""), offset, Mode.LIVE).map(this::envelope);
  }

  @Override
  public Source<EventEnvelope, NotUsed> currentAllEvents(Offset offset) {
    return events(new Feed(Kind.ALL_EVENTS, ""), offset, Mode.CURRENT).map(this::envelope);
  }

  @Override
  public CompletionStage<Sequence> currentOffset() {
    return store.forCaller(store.readers().currentOffset().thenApply(Sequence::new));
  }

  private Source<Entry, NotUsed> entryAt(String persistenceId, long sequenceNr) {
    return FeedSources.of(store).eventsOf(persistenceId, sequenceNr, sequenceNr, Mode.CURRENT);
  }

  private Source<String, NotUsed> ids(Mode mode) {
    return FeedSources.of(store)
        .read(
            new Feed(Kind.IDS, ""),
            Offset.noOffset(),
            mode,
            entry -> CompletableFuture.completedStage(List.of(entry)))
        .map(Element::persistenceId);
  }

  private Source<EventEnvelope, NotUsed> byId(String persistenceId, long from, long to, Mode mode) {
    return numbered(FeedSources.of(store).eventsOf(persistenceId, from, to, mode))
        .map(this::envelope);
  }

  private Source<Element<Adapted>, NotUsed> events(Feed feed, Offset offset, Mode mode) {
    return FeedSources.of(store).read(feed, offset, mode, this::adapted);
  }

  private Source<Element<Adapted>, NotUsed> numbered(Source<Entry, NotUsed> entries) {
    return FeedSources.of(store).decoded(entries, this::adapted, entry -> 0);
  }

  private CompletionStage<List<Adapted>> adapted(Entry entry) {
    return store
        .decodeIfPresent(entry.payload())
        .thenApply(Optional::orElseThrow)
        .thenApply(
            event -> adapters.get(event.getClass()).fromJournal(event, entry.adapterManifest()))
        .thenCombine(
            store.decodeIfPresent(entry.metadata()),
            (parts, metadata) ->
                CollectionConverters.asJava(parts.events()).stream()
                    .map(part -> new Adapted(part, OptionConverters.toScala(metadata)))
                    .toList());
  }

  private EventEnvelope envelope(Element<Adapted> element) {
    var entry = element.entry();
    return new EventEnvelope(
        element.offset(),
        element.persistenceId(),
        entry.number(),
        element.value().event(),
        entry.timestamp(),
        element.value().metadata());
  }

  // Pekko's interface lets the caller choose the event type, so the cast cannot be checked.
  @SuppressWarnings("unchecked")
  private <E> org.apache.pekko.persistence.query.typed.EventEnvelope<E> typedEnvelope(
      Element<Adapted> element) {
    var entry = element.entry();
    var id = element.persistenceId();
    return new org.apache.pekko.persistence.query.typed.EventEnvelope<>(
        element.offset(),
        id,
        entry.number(),
        Option.apply((E) element.value().event()),
        entry.timestamp(),
        element.value().metadata(),
        PersistenceId.extractEntityType(id),
        sliceForPersistenceId(id));
  }
}
