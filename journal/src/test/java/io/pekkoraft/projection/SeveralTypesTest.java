package io.pekkoraft.projection;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.pekkoraft.FullTier;
import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.FeedRequests.EventPlace;
import io.pekkoraft.internal.store.FeedRequests.LocateEvent;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.store.javadsl.RaftStore;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.projection.MergeableOffset;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.javadsl.Handler;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Tests projections that read the events of several entity types. In these tests, one letter stands
 * for each entity type, and a view concatenates the events that it receives.
 */
@FullTier
class SeveralTypesTest extends ProjectionFixture {
  private static final String ROW = "all";

  private final Map<String, Long> lastNumbers = new HashMap<>();
  private final List<String> written = new ArrayList<>();

  private List<String> types(String letters) {
    return Stream.of(letters.split("")).map(letter -> name + letter).toList();
  }

  /** Writes one event for each letter, to one of three entities, and returns the last entity. */
  private String write(String letters) throws Exception {
    var store = PluginStore.get(system);
    var entity = "";
    for (var letter : letters.split("")) {
      var text = letter + written.size();
      entity = name + letter + "|" + "abc".substring(written.size() % 3).repeat(5);
      long number = lastNumbers.merge(entity, 1L, Long::sum);
      var payload = await(store.encode(text));
      var event = new EventRecord(number, 0, "writer", payload, "", Optional.empty(), Set.of());
      await(store.ask(new Append(entity, number - 1, List.of(event))));
      written.add(text);
    }
    return entity;
  }

  private List<String> writtenOf(String letters) {
    return written.stream().filter(it -> letters.contains(it.substring(0, 1))).toList();
  }

  private RaftReadJournal journal() {
    return PersistenceQuery.get(system)
        .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier());
  }

  private SourceProvider<Offset, EventEnvelope<String>> source(String letters, int min, int max) {
    return RaftProjection.eventsBySlices(
        system, RaftReadJournal.Identifier(), types(letters), min, max);
  }

  private View<String> view() {
    return View.of(name, String.class);
  }

  private <O> Projection<?> viewOf(
      ProjectionId id, SourceProvider<O, EventEnvelope<String>> source) {
    return RaftProjection.exactlyOnce(
        id, source, view(), (rows, it) -> rows.update(ROW, "", row -> row + it.event() + " "));
  }

  private Projection<?> viewOf(String letters, int min, int max) {
    return viewOf(ProjectionId.of(name, min + "-" + max), source(letters, min, max));
  }

  private Projection<?> viewOf(String letters) {
    return viewOf(letters, 0, 1023);
  }

  private List<String> row() throws Exception {
    return await(ViewReader.of(system, view()).get(ROW)).stream()
        .flatMap(row -> Stream.of(row.split(" ")))
        .toList();
  }

  private List<String> currentRow(String letters) throws Exception {
    await(ViewReader.of(system, view()).awaitCurrent(types(letters), LONG));
    return row();
  }

  private ProjectionStatus status() throws Exception {
    return await(RaftStore.get(system).projections().status(name));
  }

  @Test
  @DisplayName("a view gets the named types in commit order, and a reader can wait for any of them")
  void commitOrder() throws Exception {
    write("COOXCOC");
    spawn(viewOf("OCO"));
    assertThat(currentRow("CO")).isEqualTo(writtenOf("CO"));
    stopAll();

    spawn(viewOf("CO"));
    for (var letter : List.of("O", "C")) {
      var entity = write("X" + letter);
      await(ViewReader.of(system, view()).awaitEvent(entity, lastNumbers.get(entity), LONG));
      assertThat(row()).isEqualTo(writtenOf("CO"));
    }
  }

  @Test
  @DisplayName("the Scala API has the same source and the same query, and no list may be empty")
  void queries() throws Exception {
    write("COXOC");
    var scala = CollectionConverters.asScala(types("CO")).toList();
    var plugin = RaftReadJournal.Identifier();
    io.pekkoraft.persistence.scaladsl.RaftReadJournal journal =
        PersistenceQuery.get(system).readJournalFor(plugin);
    var current = journal.<String>currentEventsBySlices(scala, 0, 1023, Offset.noOffset()).asJava();
    assertThat(await(current.map(EventEnvelope::event).runWith(Sink.seq(), system)))
        .isEqualTo(writtenOf("CO"));

    var source =
        io.pekkoraft.projection.scaladsl.RaftProjection.<String>eventsBySlices(
            system, plugin, scala, 0, 1023);
    spawn(
        io.pekkoraft.projection.scaladsl.RaftProjection.exactlyOnce(id, source, view())
            .apply((rows, it) -> rows.put(ROW, it.event())));
    assertThat(currentRow("CO")).containsExactly("C4");

    assertThatIllegalArgumentException()
        .isThrownBy(() -> journal().eventsBySlices(List.of(), 0, 1023, Offset.noOffset()))
        .withMessageContaining("from 1 to 64 entity types");
  }

  @Test
  @DisplayName("other instances continue all types, and get the events that were deleted meanwhile")
  void rescaled() throws Exception {
    write("COCOCO");
    spawn(viewOf("CO", 0, 511));
    spawn(viewOf("CO", 512, 1023));
    currentRow("CO");
    stopAll();
    write("OCOCOC");
    for (var entity : lastNumbers.entrySet()) {
      await(PluginStore.get(system).ask(new DeleteEvents(entity.getKey(), entity.getValue())));
    }

    spawn(viewOf("CO"));

    assertThat(currentRow("CO")).containsExactlyInAnyOrderElementsOf(written);
    assertThat(row().subList(6, 12)).isEqualTo(written.subList(6, 12));
    assertThat(status().isIncomplete()).isFalse();
  }

  @Test
  @DisplayName("a new type joins Pekko's source without a rebuild, and the old release then fails")
  void newType() throws Exception {
    write("CC");
    var pekkos =
        EventSourcedProvider.<String>eventsBySlices(
            system, RaftReadJournal.Identifier(), name + "C", 0, 1023);
    var oldRelease = viewOf(ProjectionId.of(name, "0-1023"), pekkos);
    spawn(oldRelease);
    currentRow("C");
    stopAll();
    write("OC");

    spawn(viewOf("CO"));
    assertThat(currentRow("CO")).isEqualTo(written);
    stopAll();

    write("OC");
    spawn(oldRelease);
    assertThat(awaitFailure()).contains("no longer reads all entity types");
    stopAll();
    spawn(viewOf("CO"));
    assertThat(currentRow("CO")).isEqualTo(written);
  }

  @Test
  @DisplayName("a type with earlier events is added by a rebuild, and removed by another")
  void rebuilds() throws Exception {
    var admin = RaftStore.get(system).projections();
    write("COC");
    spawn(viewOf("C"));
    currentRow("C");
    stopAll();

    spawn(viewOf("CO"));
    assertThat(awaitFailure()).contains("has events before its offset", "ctl rebuild " + name);
    await(admin.rebuild(name, false));
    awaitValue(this::row, written::equals);
    stopAll();

    spawn(viewOf("O"));
    assertThat(awaitFailure()).contains("ctl rebuild " + name, "--finish --force");
    await(admin.rebuild(name, false));
    awaitValue(
        () -> status().rebuild().orElseThrow().progress().instances(),
        all -> all.stream().anyMatch(it -> it.offset().isPresent()));
    await(admin.finishRebuild(name, /* force= */ true));
    awaitValue(this::row, writtenOf("O")::equals);
    write("CO");
    assertThat(currentRow("O")).isEqualTo(writtenOf("O"));
  }

  @Test
  @DisplayName("one forced rebuild adds a type of which retention has deleted events")
  void addedAfterRetention() throws Exception {
    var shortened = write("O");
    await(PluginStore.get(system).ask(new DeleteEvents(shortened, 1)));
    awaitValue(
        () -> await(stored.client().ask(new LocateEvent(shortened, 1), LONG)),
        EventPlace::hasSweptEvents);
    write("OC");
    spawn(viewOf("C"));
    currentRow("C");
    stopAll();
    spawn(viewOf("CO"));
    assertThat(awaitFailure()).contains("ctl rebuild " + name, "--force");

    await(RaftStore.get(system).projections().rebuild(name, /* force= */ true));

    awaitValue(this::row, List.of("O1", "C2")::equals);
  }

  @Test
  @DisplayName(
      "a projection without a view skips the earlier events of an added type only by consent")
  void addedWithoutView() throws Exception {
    var published = new CopyOnWriteArrayList<String>();
    Supplier<Handler<EventEnvelope<String>>> handler =
        () ->
            Handler.fromFunction(it -> {
              published.add(it.event());
              return CompletableFuture.completedStage(Done.done());
            });
    write("OC");
    spawn(RaftProjection.atLeastOnce(id, source("C", 0, 1023), handler));
    awaitValue(this::offsets, it -> !it.isEmpty());
    stopAll();
    write("O");

    spawn(RaftProjection.atLeastOnce(id, source("CO", 0, 1023), handler));
    assertThat(awaitFailure()).contains("has events before its offset");
    stopAll();
    spawn(
        RaftProjection.atLeastOnce(
            id, RaftProjection.acceptingGap(source("CO", 0, 1023)), handler));

    awaitValue(() -> published, List.of("C1", "O2")::equals);
  }

  // Sources in which the application combines queries by itself

  private Source<EventEnvelope<String>, NotUsed> query(String type, Offset after) {
    return journal().eventsBySlices(type, 0, 1023, after);
  }

  private abstract static class Combining<O> extends SourceProvider<O, EventEnvelope<String>> {
    abstract Source<EventEnvelope<String>, NotUsed> after(Optional<O> offset);

    @Override
    public CompletionStage<Source<EventEnvelope<String>, NotUsed>> source(
        Supplier<CompletionStage<Optional<O>>> offset) {
      return offset.get().thenApply(this::after);
    }

    @Override
    public long extractCreationTime(EventEnvelope<String> envelope) {
      return 0;
    }
  }

  private Projection<?> combining(
      BiFunction<
              Source<EventEnvelope<String>, NotUsed>,
              Source<EventEnvelope<String>, NotUsed>,
              Source<EventEnvelope<String>, NotUsed>>
          merge) {
    return viewOf(
        ProjectionId.of(name, "0-1023"),
        new Combining<Offset>() {
          @Override
          Source<EventEnvelope<String>, NotUsed> after(Optional<Offset> offset) {
            var start = offset.orElse(Offset.noOffset());
            return merge.apply(query(name + "C", start), query(name + "O", start));
          }

          @Override
          public Offset extractOffset(EventEnvelope<String> envelope) {
            return envelope.offset();
          }
        });
  }

  private static long numberOf(EventEnvelope<?> envelope) {
    return ((Sequence) envelope.offset()).value();
  }

  @Test
  @DisplayName("a merge fails before it passes an event, and the new source continues from there")
  void merge() throws Exception {
    write("COCOCOCO");

    spawn(combining((customers, orders) -> customers.merge(orders.initialDelay(LONG))));

    assertThat(awaitFailure()).contains("RaftProjection.eventsBySlices");
    stopAll();
    spawn(viewOf("CO"));
    assertThat(currentRow("CO")).isEqualTo(written);
    assertThat(status().isIncomplete()).isFalse();
  }

  @Test
  @DisplayName("a sorted merge keeps working, also after a restart")
  void sortedMerge() throws Exception {
    var sorted =
        combining((customers, orders) ->
            customers.mergeSorted(
                orders, (one, other) -> Long.compare(numberOf(one), numberOf(other))));
    for (var round = 0; round < 2; round++) {
      write("COCO");
      spawn(sorted);

      awaitValue(this::row, written.subList(0, written.size() - 1)::equals);
      stopAll();
    }
  }

  @Test
  @DisplayName("a merge with an offset for each query keeps working, also after a restart")
  void offsetForEachQuery() throws Exception {
    var source =
        new Combining<MergeableOffset<Long>>() {
          @Override
          Source<EventEnvelope<String>, NotUsed> after(Optional<MergeableOffset<Long>> offset) {
            var stored =
                offset.map(it -> CollectionConverters.asJava(it.entries())).orElse(Map.of());
            return Source.from(types("CO"))
                .flatMapMerge(
                    2, type -> query(type, Offset.sequence(stored.getOrDefault(type, 0L))));
          }

          @Override
          public MergeableOffset<Long> extractOffset(EventEnvelope<String> envelope) {
            var entry = Map.of(envelope.entityType(), numberOf(envelope));
            return new MergeableOffset<>(
                scala.collection.immutable.Map.from(CollectionConverters.asScala(entry)));
          }
        };
    for (var round = 0; round < 2; round++) {
      write("COCO");
      spawn(viewOf(id, source));

      assertThat(awaitValue(this::row, it -> it.containsAll(written)))
          .containsExactlyInAnyOrderElementsOf(written);
      stopAll();
    }
  }
}
