package io.pekkoraft.projection;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.store.javadsl.RaftStore;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import scala.concurrent.duration.FiniteDuration;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.FutureConverters;

/**
 * Tests the reported lag of a view, and reads that wait until the view includes a write, while the
 * projection's instances are running. Each test uses its own name as the tag of its events.
 */
@FullTier
class WaitingReadTest extends ProjectionFixture {
  private static final Duration PATIENT = Duration.ofMinutes(1);

  private final AtomicInteger openings = new AtomicInteger();

  private View<Long> view() {
    return View.of(name, Long.class);
  }

  private ViewReader<Long> reader() {
    return ViewReader.of(system, view());
  }

  private void write(long number) throws Exception {
    var store = PluginStore.get(system);
    var payload = await(store.encode(number));
    var event = new EventRecord(number, 0, "w", payload, "", Optional.empty(), Set.of(name));
    await(store.ask(new Append(name, number - 1, List.of(event))));
  }

  /** Starts a view that sums the events which pass some stages of the application. */
  private void start(UnaryOperator<Source<EventEnvelope, NotUsed>> stages) {
    var journal =
        PersistenceQuery.get(system)
            .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier());
    var source =
        new SourceProvider<Offset, EventEnvelope>() {
          @Override
          public CompletionStage<Source<EventEnvelope, NotUsed>> source(
              Supplier<CompletionStage<Optional<Offset>>> offset) {
            openings.incrementAndGet();
            return offset
                .get()
                .thenApply(it -> journal.eventsByTag(name, it.orElse(Offset.noOffset())))
                .thenApply(stages);
          }

          @Override
          public Offset extractOffset(EventEnvelope envelope) {
            return envelope.offset();
          }

          @Override
          public long extractCreationTime(EventEnvelope envelope) {
            return envelope.timestamp();
          }
        };
    spawn(
        RaftProjection.exactlyOnce(
            id,
            source,
            view(),
            (rows, envelope) -> rows.update("sum", 0L, sum -> sum + (Long) envelope.event())));
  }

  private Optional<Long> lag() throws Exception {
    ProjectionStatus status = await(RaftStore.get(system).projections().status(name));
    return status.instances().get(0).lagMillis();
  }

  @Test
  @DisplayName("a read that has waited sees its write, in Java and in Scala")
  void ownWrite() throws Exception {
    start(events -> events);
    var inScala = io.pekkoraft.projection.scaladsl.ViewReader.of(system, view());
    var timeout = FiniteDuration.create(1, TimeUnit.MINUTES);
    var tags = CollectionConverters.asScala(List.of(name));
    List<Supplier<CompletionStage<Done>>> waits =
        List.of(
            () -> reader().awaitEvent(name, 1, PATIENT),
            () -> reader().awaitCurrent(List.of(name), PATIENT),
            () -> FutureConverters.asJava(inScala.awaitEvent(name, 3, timeout)),
            () -> FutureConverters.asJava(inScala.awaitCurrent(tags, timeout)));

    for (var number = 1; number <= waits.size(); number++) {
      write(number);
      await(waits.get(number - 1).get());
      assertThat(await(reader().get("sum"))).contains(number * (number + 1) / 2L);
      assertThat(lag()).contains(0L);
    }
  }

  @Test
  @DisplayName("the offset passes an event that the source drops, and later events count once")
  void filter() throws Exception {
    start(events -> events.filter(it -> it.sequenceNr() % 2 == 0).async());

    for (var number = 1; number <= 5; number++) {
      write(number);
      await(reader().awaitEvent(name, number, PATIENT));
      assertThat(lag()).contains(0L);
    }
    assertThat(await(reader().get("sum"))).contains(2L + 4);
  }

  @Test
  @DisplayName("the offset passes a dropped event after an outage, without a further write")
  void filterAfterOutage() throws Exception {
    start(events ->
        Set.of(2, 3, 4).contains(openings.get())
            ? Source.failed(new Overloaded("The store is busy."))
            : events.filter(it -> false));
    write(1);

    await(reader().awaitEvent(name, 1, PATIENT));
  }

  @Test
  @DisplayName("a tag that a rebuild does not read is reported, or given up only by force")
  void tagAfterRebuild() throws Exception {
    var admin = RaftStore.get(system).projections();
    for (var tag : List.of(name, "absent")) {
      var source = List.of(new Feed(Feed.Kind.EVENTS_BY_TAG, tag));
      await(stored.write(new Register(name, 0, tag, Optional.of(List.of()), source)));
    }
    await(admin.rebuild(name, false));
    await(admin.finishRebuild(name));
    start(events -> events);
    write(1);
    await(reader().awaitEvent(name, 1, PATIENT));

    var status = await(admin.status(name));
    assertThat(status.state()).isEqualTo(ProjectionStatus.State.STOPPED);
    assertThat(status.instances()).extracting("key").containsExactly("1", "uncovered:absent");

    await(admin.rebuild(name, false));
    awaitValue(
        () -> await(stored.state(Optional.empty())).rebuilding().orElseThrow(),
        rebuild -> !rebuild.offsets().isEmpty());
    assertThatThrownBy(() -> await(admin.finishRebuild(name))).hasMessageContaining("[absent]");
    await(admin.finishRebuild(name, true));
    assertThat(await(admin.status(name)).instances()).extracting("key").containsExactly("1");
  }

  @Test
  @DisplayName("an event that is held up inside the source counts as unprocessed")
  void slowSource() throws Exception {
    var gate = new CompletableFuture<Done>();
    // The second opening is a trial. It ends by itself, which proves nothing, and so a third
    // follows.
    start(events ->
        openings.get() == 2
            ? Source.empty()
            : events.mapAsync(4, it -> gate.thenApply(open -> it)));
    write(1);
    awaitValue(openings::get, count -> count >= 2);
    write(2);
    awaitValue(openings::get, count -> count >= 3);

    assertThat(lag().orElseThrow()).isPositive();
    assertThatThrownBy(() -> await(reader().awaitEvent(name, 1, Duration.ofMillis(200))))
        .satisfies(failure ->
            assertThat(failure instanceof TimeoutException ? failure : failure.getCause())
                .isInstanceOf(TimeoutException.class)
                .hasMessageContaining("event 1 of " + name));

    gate.complete(Done.done());
    await(reader().awaitEvent(name, 2, PATIENT));
    assertThat(await(reader().get("sum"))).contains(3L);
  }
}
