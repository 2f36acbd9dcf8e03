package io.pekkoraft.projection;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.FullTier;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.projection.admin.ProjectionReaders;
import io.pekkoraft.internal.projection.admin.SkippedEvent;
import io.pekkoraft.internal.projection.admin.SkippedEvent.Reason;
import io.pekkoraft.internal.projection.runtime.StoreProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewHandler;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.store.javadsl.ProjectionAdmin;
import io.pekkoraft.store.javadsl.RaftStore;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.projection.HandlerRecoveryStrategy;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.RunningProjectionManagement;
import org.apache.pekko.projection.eventsourced.EventEnvelope;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.javadsl.ExactlyOnceProjection;
import org.apache.pekko.projection.javadsl.Handler;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import scala.Option;

/**
 * Tests the ways in which a projection can skip an event, such as the handler's recovery strategy
 * or an operator's command. Each way must leave a record of the skipped event, and must skip no
 * other event.
 */
@FullTier
class SkipsTest extends ProjectionFixture {
  private final List<Object> seen = new CopyOnWriteArrayList<>();

  private ProjectionAdmin admin() {
    return RaftStore.get(system).projections();
  }

  private List<SkippedEvent> skipped() throws Exception {
    return await(ProjectionReaders.of(system).skipped(name));
  }

  /** Repeats the call if a slow machine has let it time out. */
  private CompletionStage<Done> skip(String offset) {
    return admin()
        .skip(name, "1", offset)
        .exceptionallyCompose(failure ->
            failure.toString().contains("again within")
                ? skip(offset)
                : CompletableFuture.failedStage(failure));
  }

  private View<Long> counts() {
    return View.of(name, Long.class);
  }

  private List<String> keys() throws Exception {
    return await(ViewReader.of(system, counts()).page(counts().byKey(), 100)).rows().stream()
        .map(ViewRow::key)
        .toList();
  }

  /** Writes the first event of an entity that is named after it. "broken" can't be read. */
  private void append(String... events) throws Exception {
    var store = PluginStore.get(system);
    for (var event : events) {
      var payload = await(store.encode(event));
      if (event.startsWith("broken")) {
        payload = new Payload(987_654, "", payload.bytes());
      }
      var record = new EventRecord(1, 0, "writer", payload, "", Optional.empty(), Set.of(name));
      await(store.ask(new Append(name + "|" + event, Append.ANY, List.of(record))));
    }
  }

  private SourceProvider<Offset, EventEnvelope<String>> events() {
    return EventSourcedProvider.eventsByTag(system, RaftReadJournal.Identifier(), name);
  }

  private SourceProvider<Offset, EventEnvelope<String>> eventsWithout(String dropped) {
    var events = events();
    return new SourceProvider<>() {
      @Override
      public CompletionStage<Source<EventEnvelope<String>, NotUsed>> source(
          Supplier<CompletionStage<Optional<Offset>>> offset) {
        return events
            .source(offset)
            .thenApply(all -> all.filter(it -> !it.event().equals(dropped)));
      }

      @Override
      public Offset extractOffset(EventEnvelope<String> envelope) {
        return envelope.offset();
      }

      @Override
      public long extractCreationTime(EventEnvelope<String> envelope) {
        return envelope.timestamp();
      }
    };
  }

  private Projection<?> view(Predicate<String> fails) {
    return view(events(), fails);
  }

  private ExactlyOnceProjection<Offset, EventEnvelope<String>> view(
      SourceProvider<Offset, EventEnvelope<String>> source, Predicate<String> fails) {
    return RaftProjection.exactlyOnce(
        id,
        source,
        counts(),
        (rows, envelope) -> {
          if (fails.test(envelope.event())) {
            throw new IOException("ann@example.org");
          }
          rows.update(envelope.event(), 0L, count -> count + 1);
        });
  }

  private <T> Handler<T> failingIf(Predicate<T> fails) {
    return Handler.fromFunction(argument -> {
      if (fails.test(argument)) {
        return CompletableFuture.failedFuture(new IOException("Bad envelope"));
      }
      seen.add(argument);
      return CompletableFuture.completedFuture(Done.done());
    });
  }

  private String awaitFailingOffset() throws Exception {
    return awaitReport(it -> it.hasEnded() && it.failuresInARow() > 0)
        .lastFailure()
        .orElseThrow()
        .offset()
        .orElseThrow();
  }

  private static void assertRefused(CompletionStage<?> call, String reason) {
    assertThatThrownBy(() -> await(call)).hasMessageContaining(reason);
  }

  @Test
  @DisplayName("the strategy skips and records each kind of row that can't be stored")
  void unstorableRows() throws Exception {

    var view =
        View.of(name, Object.class)
            .withIndex(ViewIndex.text("text", row -> row instanceof String text ? text : null));
    ViewHandler<Long, Object> handler =
        (rows, number) -> {
          rows.put("row" + number, number <= 200 ? "x".repeat(1024) : "x");
          switch ((int) (number - 200)) {
            case 1 -> rows.put("long index key", "x".repeat(4000));
            case 2 -> rows.put("large", new byte[100_000]);
            case 3 -> rows.put("unserializable", new Object());
            case 4 -> rows.put("k".repeat(1025), "long key");
            case 5 -> rows.put("null", null);
            case 6 ->
                IntStream.range(0, 900).forEach(it -> rows.put("many" + it, new byte[40_000]));
            default -> {}
          }
        };

    spawn(
        RaftProjection.exactlyOnce(id, new Numbers(207), view, handler)
            .withRecoveryStrategy(HandlerRecoveryStrategy.skip()));

    awaitOffset(207L);
    assertThat(skipped())
        .allMatch(it -> it.reason() == Reason.STRATEGY && it.persistenceId().isEmpty())
        .extracting(SkippedEvent::offset)
        .containsExactly("201", "202", "203", "204", "205", "206");
    var status = await(admin().status(name));
    assertThat(status.skipped()).isEqualTo(6);
    assertThat(status.view().orElseThrow().rows()).isEqualTo(201);
  }

  @Test
  @DisplayName("the strategy skips nothing because the store does not answer a handler")
  void unavailableStore() throws Exception {

    spawn(
        RaftProjection.atLeastOnce(
                id,
                new Numbers(2),
                () ->
                    Handler.<Long>fromFunction(
                        number -> CompletableFuture.failedFuture(new OutcomeUnknown("No reply"))))
            .withRecoveryStrategy(HandlerRecoveryStrategy.skip()));

    assertThat(awaitFailingOffset()).isEqualTo("1");
    assertThat(skipped()).isEmpty();
  }

  /** A row that a later release can't deserialize. */
  record Fragile(long number) implements CborSerializable {
    static final AtomicBoolean IS_UNREADABLE = new AtomicBoolean();

    Fragile {
      if (IS_UNREADABLE.get()) {
        throw new IllegalStateException("Unreadable");
      }
    }
  }

  @Test
  @DisplayName("the strategy skips nothing because a stored row can't be read")
  void unreadableRow() throws Exception {

    var view = View.of(name, Fragile.class);
    spawn(
        RaftProjection.exactlyOnce(
            id, new Numbers(1), view, (rows, it) -> rows.put("row", new Fragile(it))));
    awaitOffset(1L);
    stopAll();
    Fragile.IS_UNREADABLE.set(true);

    spawn(
        RaftProjection.exactlyOnce(id, new Numbers(2), view, (rows, it) -> rows.get("row"))
            .withRecoveryStrategy(HandlerRecoveryStrategy.skip()));

    assertThat(awaitFailingOffset()).isEqualTo("2");
    assertThat(skipped()).isEmpty();
  }

  @Test
  @DisplayName("at least once, a skip is stored with its offset without waiting for a batch")
  void atLeastOnce() throws Exception {

    spawn(
        RaftProjection.atLeastOnce(id, new Numbers(3), () -> failingIf(it -> it == 2))
            .withSaveOffset(100, LONG)
            .withRecoveryStrategy(HandlerRecoveryStrategy.skip()));

    awaitOffset(2L);
    assertThat(skipped()).extracting(SkippedEvent::offset).containsExactly("2");
  }

  @Test
  @DisplayName("at most once, a skip is stored after its offset")
  void atMostOnce() throws Exception {

    spawn(
        RaftProjection.atMostOnce(id, new Numbers(3), () -> failingIf(it -> it == 2))
            .withRecoveryStrategy(HandlerRecoveryStrategy.skip()));

    awaitOffset(3L);
    assertThat(skipped()).extracting(SkippedEvent::offset).containsExactly("2");
  }

  @Test
  @DisplayName("at most once, the offset passes a filtered event only after the skip before it")
  void atMostOnceBeforeFilteredEvent() throws Exception {
    append("bad", "dropped");
    var end = await(PluginStore.get(system).readers().currentOffset());
    var call = new CompletableFuture<Done>();
    spawn(
        RaftProjection.atMostOnce(
                id, eventsWithout("dropped"), () -> Handler.fromFunction(envelope -> call))
            .withRecoveryStrategy(HandlerRecoveryStrategy.skip()));

    // The envelope is still pending during the call, although its offset has been stored.
    var duringCall = awaitReport(report -> report.committed() == 1);
    call.completeExceptionally(new IOException("Bad envelope"));

    assertThat(duringCall.pendingSince()).isPresent();
    awaitValue(this::skipped, all -> all.size() == 1);
    awaitValue(() -> (Sequence) offsets().get(id.key()), offset -> offset.value() >= end);
  }

  @Test
  @DisplayName("an operator skips only the named event, and the list still names a deleted entity")
  void operator() throws Exception {

    append("a", "bad1", "bad2", "b");
    spawn(view(event -> event.startsWith("bad")));
    var first = awaitFailingOffset();

    assertRefused(skip("5"), "It fails at offset " + first);
    await(skip(first));
    var second = awaitValue(this::awaitFailingOffset, it -> !it.equals(first));
    await(skip(first));

    assertThat(skipped())
        .extracting(it -> it.persistenceId().get(), SkippedEvent::reason, it -> it.cause().get())
        .containsExactly(tuple(name + "|bad1", Reason.OPERATOR, "java.io.IOException"));
    await(skip(second));
    awaitValue(this::keys, List.of("a", "b")::equals);

    await(RaftStore.get(system).storedEntities().delete(name + "|bad1"));
    assertThat(skipped())
        .extracting(SkippedEvent::persistenceId)
        .containsExactly(Optional.of(name + "|bad1"), Optional.of(name + "|bad2"));
  }

  @Test
  @DisplayName("an operator skips an event in a rebuild while the old rows stand still")
  void duringFrozenRebuild() throws Exception {
    var isRebuild = new AtomicBoolean();
    append("a", "bad", "b");
    spawn(view(event -> isRebuild.get() && event.equals("bad")));
    awaitValue(this::keys, List.of("a", "b", "bad")::equals);
    isRebuild.set(true);
    await(stored.write(new ChangeRebuild(name, 1, ChangeRebuild.Step.FREEZE)));

    await(skip(awaitFailingOffset()));

    awaitValue(this::keys, List.of("a", "b")::equals);
    assertThat(skipped()).extracting(SkippedEvent::reason).containsExactly(Reason.OPERATOR);
  }

  @Test
  @DisplayName("a skip lists each event between which no commit could end")
  void indivisible() throws Exception {
    append("a b c d dropped", "bad", "e");
    // Part "d" has no offset of its own, so it is committed with the next envelope.
    var filtered = eventsWithout("dropped");

    spawn(view(filtered, "bad"::equals).withRecoveryStrategy(HandlerRecoveryStrategy.skip()));

    awaitValue(this::keys, it -> it.contains("e"));
    assertThat(skipped())
        .extracting(it -> it.persistenceId().get())
        .containsExactly(name + "|a b c d dropped", name + "|bad");
  }

  @Test
  @DisplayName("an event that succeeds after the order is not skipped, nor is the next one")
  void recoveredMeanwhile() throws Exception {

    var isDown = new AtomicBoolean(true);
    append("a", "bad");
    spawn(view(event -> isDown.get() || event.equals("bad")));
    var offset = awaitFailingOffset();
    isDown.set(false);

    assertRefused(skip(offset), "has processed it");

    assertThat(keys()).containsExactly("a");
    assertThat(skipped()).isEmpty();
  }

  @Test
  @DisplayName("an order for a failing group finds the envelope at fault, and skips no other")
  void group() throws Exception {

    spawn(
        RaftProjection.groupedWithin(
                id, new Numbers(5), () -> this.<List<Long>>failingIf(it -> it.contains(4L)))
            .withGroup(5, Duration.ofMillis(200)));

    // Which envelopes share a group depends on time, and so does the number of orders.
    for (var at = awaitFailingOffset(); !at.equals("4"); at = awaitFailingOffset()) {
      assertRefused(skip(at), "It fails at offset");
    }
    await(skip("4"));

    awaitOffset(5L);
    assertThat(seen.stream().<Object>flatMap(it -> ((List<?>) it).stream()))
        .containsExactly(1L, 2L, 3L, 5L);
    assertThat(skipped()).extracting(SkippedEvent::offset).containsExactly("4");
  }

  @Test
  @DisplayName("an operator can pass an event that can't be deserialized")
  void unreadable() throws Exception {

    append("a", "broken", "b");
    spawn(view(event -> false));

    await(skip(awaitFailingOffset()));

    awaitValue(this::keys, List.of("a", "b")::equals);
    assertThat(skipped())
        .extracting(it -> it.persistenceId().get(), SkippedEvent::reason)
        .containsExactly(tuple(name + "|broken", Reason.OPERATOR));
  }

  @Test
  @DisplayName("the skip of an unreadable event is stored also if no event follows it")
  void unreadableAtEnd() throws Exception {

    append("a", "broken");
    spawn(view(event -> false));
    var offset = awaitFailingOffset();

    await(skip(offset));

    assertThat(skipped()).extracting(SkippedEvent::offset).containsExactly(offset);
  }

  @Test
  @DisplayName("what the setting skip-unreadable hides from a projection is on its list")
  void listedInSetting() throws Exception {

    append("broken", "a");

    spawn(view(event -> false));

    awaitValue(this::keys, List.of("a")::equals);
    assertThat(skipped()).extracting(SkippedEvent::reason).containsExactly(Reason.SETTING);
  }

  @Test
  @DisplayName("a view's offset moves only while it is paused, by force, and with a record")
  void setOffset() throws Exception {

    append("a", "bad", "b");
    spawn(view("bad"::equals));
    var bad = Long.parseLong(awaitFailingOffset());
    var at = ((Sequence) offsets().get("1")).value();

    assertRefused(admin().setOffset(name, "1", bad, true), "Pause it first");
    await(admin().pause(name));
    assertRefused(admin().setOffset(name, "1", bad, false), "--force");
    assertRefused(admin().setOffset(name, "1", at + 1, true), "would skip no event");
    assertRefused(admin().setOffset(name, "1", Long.MAX_VALUE, true), "beyond the end");
    assertThat(skipped()).isEmpty();
    await(admin().setOffset(name, "1", bad, true));
    await(admin().resume(name));

    awaitValue(this::keys, List.of("a", "b")::equals);
    assertThat(skipped()).extracting(SkippedEvent::reason).containsExactly(Reason.MOVED);
    assertThat(await(admin().status(name)).isIncomplete()).isTrue();
  }

  @Test
  @DisplayName("after a move to a time, a handler gets the events from that time again")
  void setTime() throws Exception {

    append("a", "b");
    spawn(RaftProjection.atLeastOnce(id, events(), () -> failingIf(any -> false)));
    awaitValue(seen::size, size -> size == 2);
    stopAll();
    await(admin().pause(name));

    assertRefused(admin().setOffset(name, "1", Instant.now().plus(LONG), false), "future");
    await(admin().setOffset(name, "1", Instant.EPOCH, false));
    await(admin().resume(name));
    spawn(RaftProjection.atLeastOnce(id, events(), () -> failingIf(any -> false)));

    awaitValue(seen::size, size -> size == 4);
    assertThat(await(admin().status(name)).isIncomplete()).isFalse();
  }

  @Test
  @DisplayName("a view that begins at an initial offset says that it lacks the earlier events")
  void initialOffset() throws Exception {

    var source =
        RaftProjection.withInitialOffset(
            new Numbers(3), () -> CompletableFuture.completedStage(Optional.of(2L)));

    spawn(RaftProjection.exactlyOnce(id, source, counts(), (rows, number) -> {}));

    awaitOffset(3L);
    assertThat(await(admin().status(name)).isIncomplete()).isTrue();
  }

  /** What {@code ProjectionManagement} calls. Its caller would only see a timeout. */
  @SuppressWarnings("unchecked")
  private CompletionStage<Done> manage(Projection<?> projection, Option<Offset> offset)
      throws Exception {
    var running = ((StoreProjection<?, ?>) projection).run(system);
    await(PayloadCodec.toJava(running.stop()));
    return PayloadCodec.toJava(((RunningProjectionManagement<Offset>) running).setOffset(offset));
  }

  @Test
  @DisplayName("ProjectionManagement can't set or clear the offset of a view")
  void managementOfView() throws Exception {

    assertRefused(manage(view(any -> false), Option.empty()), "would lack events");
    assertRefused(
        manage(view(any -> false), Option.apply(Offset.sequence(1))), "would lack events");
  }

  @Test
  @DisplayName("ProjectionManagement does not report success for offset + 1")
  void plusOne() throws Exception {

    append("a", "bad");
    var projection =
        RaftProjection.atLeastOnce(id, events(), () -> failingIf(it -> it.event().equals("bad")));
    spawn(projection);
    var bad = Long.parseLong(awaitFailingOffset());
    stopAll();
    var at = ((Sequence) offsets().get("1")).value();

    assertRefused(manage(projection, Option.apply(Offset.sequence(at + 1))), "would skip no event");
    await(manage(projection, Option.apply(Offset.sequence(bad))));

    assertThat(offsets()).isEqualTo(Map.of("1", Offset.sequence(bad)));
    assertThat(skipped()).extracting(SkippedEvent::reason).containsExactly(Reason.MOVED);
  }
}
