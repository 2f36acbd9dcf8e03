package io.pekkoraft.projection;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.admin.ProjectionStatus.State;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.store.javadsl.RaftStore;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.persistence.query.TimestampOffset;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.javadsl.Handler;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import scala.collection.immutable.Map$;

/**
 * Tests, through the public API, how projections that read events by slices continue when their set
 * of instances changes. The tests also cover the migration of a projection from tags to slices.
 */
@FullTier
class RescalingTest extends ProjectionFixture {
  private final Map<String, Long> lastNumbers = new HashMap<>();
  private final List<String> written = new ArrayList<>();
  private final List<String> published = new CopyOnWriteArrayList<>();

  private String entityIn(int slice) {
    return Stream.iterate(0, i -> i + 1)
        .map(i -> name + "|" + i)
        .filter(it -> Slices.sliceOf(it) == slice)
        .findFirst()
        .orElseThrow();
  }

  private void deleteEvents(int slice) throws Exception {
    var entity = entityIn(slice);
    await(PluginStore.get(system).ask(new DeleteEvents(entity, lastNumbers.get(entity))));
  }

  /** The fixture's adapter splits the event into its words. */
  private void append(int slice, String words) throws Exception {
    var entity = entityIn(slice);
    var store = PluginStore.get(system);
    long number = lastNumbers.merge(entity, 1L, Long::sum);
    var payload = await(store.encode(words));
    var tags = Set.of(name + "-" + slice % 2);
    var event = new EventRecord(number, 0, "writer", payload, "", Optional.empty(), tags);
    await(store.ask(new Append(entity, number - 1, List.of(event))));
    written.addAll(List.of(words.split(" ")));
  }

  private void appendToEachQuarter() throws Exception {
    for (var slice : List.of(0, 301, 600, 901)) {
      append(slice, "event-" + written.size());
    }
  }

  private SourceProvider<Offset, EventEnvelope<String>> source(int minSlice, int maxSlice) {
    return EventSourcedProvider.eventsBySlices(
        system, RaftReadJournal.Identifier(), name, minSlice, maxSlice);
  }

  private <E> Projection<E> publisher(
      ProjectionId id, SourceProvider<Offset, E> source, Function<E, String> eventOf) {
    return RaftProjection.atLeastOnce(
        id,
        source,
        () ->
            Handler.fromFunction(envelope -> {
              published.add(eventOf.apply(envelope));
              return CompletableFuture.completedStage(Done.done());
            }));
  }

  private Projection<?> publisher(int minSlice, int maxSlice) {
    var id = ProjectionId.of(name, minSlice + "-" + maxSlice);
    return publisher(id, source(minSlice, maxSlice), EventEnvelope::event);
  }

  private View<Long> counts() {
    return View.of(name, Long.class);
  }

  private Projection<?> counter(String key, int minSlice, int maxSlice, String failingWord) {
    return RaftProjection.exactlyOnce(
        ProjectionId.of(name, key),
        source(minSlice, maxSlice),
        counts(),
        (rows, envelope) -> {
          assertThat(envelope.event()).isNotEqualTo(failingWord);
          rows.update(envelope.event(), 0L, count -> count + 1);
        });
  }

  private void awaitEachPublishedOnce() throws Exception {
    awaitValue(() -> published, it -> it.containsAll(written));
    assertThat(published).containsExactlyInAnyOrderElementsOf(written);
  }

  private void awaitEachCountedOnce() throws Exception {
    var reader = ViewReader.of(system, counts());
    for (var word : written) {
      assertThat(awaitValue(() -> await(reader.get(word)), Optional::isPresent)).contains(1L);
    }
  }

  private ProjectionStatus status() throws Exception {
    return await(RaftStore.get(system).projections().status(name));
  }

  /** Each as "key state". */
  private void awaitInstances(String... expected) throws Exception {
    awaitValue(() -> await(stored.state(Optional.empty())).header(), it -> it.exists());
    awaitValue(
        () -> status().instances().stream().map(it -> it.key() + " " + it.state()).toList(),
        List.of(expected)::equals);
  }

  @Test
  @DisplayName("new instances wait for the old ones, repeat nothing, and the old ones retire")
  void publisher() throws Exception {
    appendToEachQuarter();
    spawn(publisher(0, 511));
    spawn(publisher(512, 1023));
    awaitEachPublishedOnce();

    var successor = kit.spawn(ProjectionBehavior.create(publisher(0, 1023)));
    awaitInstances("0-1023 WAITING", "0-511 RUNNING", "512-1023 RUNNING");
    appendToEachQuarter();
    awaitEachPublishedOnce();
    stopAll();
    deleteEvents(901); // The successor begins before these events, and does not need them.
    awaitValue(() -> status().heldBack(), Optional::isEmpty);
    appendToEachQuarter();

    awaitEachPublishedOnce();
    awaitInstances("0-1023 RUNNING");
    assertThat(status().state()).isEqualTo(State.RUNNING);
    assertThat(status().isIncomplete()).isFalse();
    awaitValue(() -> status().instances().get(0).lagMillis(), Optional.of(0L)::equals);
    deleteEvents(0);
    assertThat(await(PluginStore.get(system).client().sweep(entityIn(0), 0, LONG)).holders())
        .isEmpty();
    successor.tell(ProjectionBehavior.stopMessage());
  }

  @Test
  @DisplayName("keys that get other slices count each event once, also the parts of a split one")
  void sameKeys() throws Exception {
    appendToEachQuarter();
    append(600, "a b c");
    spawn(counter("0", 0, 511, ""));
    spawn(counter("1", 512, 1023, "c"));
    awaitInstances("0 RUNNING", "1 STOPPED");
    stopAll();

    spawn(counter("1", 768, 1023, ""));
    awaitInstances("0 STOPPED", "1 RUNNING", "uncovered:sameKeys:512-767 STOPPED");
    spawn(counter("0", 0, 767, ""));
    appendToEachQuarter();

    awaitEachCountedOnce();
    awaitInstances("0 RUNNING", "1 RUNNING");
  }

  @Test
  @DisplayName("a view moves from tags to slices by a rebuild, and its tags leave the status")
  void viewFromTags() throws Exception {
    appendToEachQuarter();
    for (var tag : tags()) {
      spawn(
          RaftProjection.exactlyOnce(
              ProjectionId.of(name, tag),
              EventSourcedProvider.<String>eventsByTag(system, RaftReadJournal.Identifier(), tag),
              counts(),
              (rows, envelope) -> rows.update(envelope.event(), 0L, count -> count + 1)));
    }
    awaitEachCountedOnce();
    stopAll();
    spawn(counter("0-1023", 0, 1023, ""));
    assertThat(awaitFailure()).contains("ctl rebuild " + name);
    awaitEachCountedOnce();
    appendToEachQuarter();

    await(RaftStore.get(system).projections().rebuild(name, false));
    awaitValue(
        () -> status().rebuild().orElseThrow().waitsFor().orElseThrow(),
        it -> it.startsWith("an operator"));
    await(RaftStore.get(system).projections().finishRebuild(name));

    awaitEachCountedOnce();
    awaitInstances("0-1023 RUNNING");
  }

  @Test
  @DisplayName("a publisher moves from tags to slices under a new name, as the guide says")
  void publisherFromTags() throws Exception {
    appendToEachQuarter();
    for (var tag : tags()) {
      var source =
          EventSourcedProvider.<String>eventsByTag(system, RaftReadJournal.Identifier(), tag);
      spawn(publisher(ProjectionId.of(name, tag), source, it -> it.event()));
    }
    awaitEachPublishedOnce();
    var admin = RaftStore.get(system).projections();
    stopAll(); // Each instance has then stored its offset, as it does soon after a pause.
    await(admin.pause(name));
    append(301, "unpublished");
    var offset =
        status().instances().stream()
            .filter(it -> it.lagMillis().orElseThrow() > 0)
            .mapToLong(it -> Long.parseLong(it.offset().orElseThrow()))
            .min()
            .orElseThrow();

    var initial = CompletableFuture.completedStage(Optional.of(Offset.sequence(offset)));
    var source = RaftProjection.withInitialOffset(source(0, 1023), () -> initial);
    spawn(publisher(ProjectionId.of(name + "-2", "0-1023"), source, EventEnvelope::event));
    await(admin.drop(name));
    appendToEachQuarter();

    awaitEachPublishedOnce();
  }

  @Test
  @DisplayName("only slices that have had no instance need the former offset table")
  void formerTableIsGone() throws Exception {
    appendToEachQuarter();
    var id = ProjectionId.of(name, "first");
    spawn(publisher(id, source(0, 511), EventEnvelope::event));
    awaitValue(() -> published.size(), count -> count == 2);
    stopAll();
    spawn(publisher(id, source(0, 255), EventEnvelope::event));
    append(301, "handed-over");

    spawn(withoutTable(256, 511));
    spawn(withoutTable(512, 1023));

    assertThat(awaitFailure()).contains("no table");
    awaitValue(() -> published, List.of("event-0", "event-1", "handed-over")::equals);
  }

  private Projection<?> withoutTable(int minSlice, int maxSlice) {
    return publisher(
        ProjectionId.of(name, minSlice + "-" + maxSlice),
        RaftProjection.withInitialOffset(
            source(minSlice, maxSlice),
            () -> CompletableFuture.failedStage(new IllegalStateException("no table"))),
        EventEnvelope::event);
  }

  @Test
  @DisplayName("an instance that has begun at a time, and has had no event, hands its slices over")
  void fromTime() throws Exception {
    append(0, "early");
    written.clear();
    var id = ProjectionId.of(name, "first");
    var time = Instant.now().plusSeconds(1);
    var initial = Optional.<Offset>of(TimestampOffset.apply(time, Map$.MODULE$.empty()));
    var source =
        RaftProjection.withInitialOffset(
            source(0, 1023), () -> CompletableFuture.completedStage(initial));
    spawn(publisher(id, source, EventEnvelope::event));
    awaitValue(this::offsets, it -> it.get("first") instanceof Sequence);
    stopAll();

    spawn(publisher(id, source(0, 511), EventEnvelope::event));
    spawn(publisher(512, 1023));
    appendToEachQuarter();

    awaitEachPublishedOnce();
  }

  private List<String> tags() {
    return List.of(name + "-0", name + "-1");
  }

  @Test
  @DisplayName("slices without an instance are reported, and their events count as unread")
  void uncovered() throws Exception {
    appendToEachQuarter();

    spawn(counter("0-511", 0, 511, ""));

    awaitInstances("0-511 RUNNING", "uncovered:uncovered:512-1023 STOPPED");
    assertThat(status().state()).isEqualTo(State.STOPPED);
    assertThat(status().instances().get(1).lagMillis()).isPresent();

    deleteEvents(600);

    awaitValue(() -> status().heldBack(), Optional::isPresent);
    spawn(counter("512-1023", 512, 1023, ""));
    awaitEachCountedOnce();
  }
}
