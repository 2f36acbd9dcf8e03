package io.pekkoraft.projection;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.admin.ProjectionStatus.Gap;
import io.pekkoraft.admin.ProjectionStatus.HeldBack;
import io.pekkoraft.admin.ProjectionStatus.Rebuild;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.internal.projection.admin.ProjectionReaders;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.projection.view.StoredProjection;
import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.EventRequest.Sweep;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.store.javadsl.ProjectionAdmin;
import io.pekkoraft.store.javadsl.RaftStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.EventEnvelope;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Tests how views (the read models that projections fill) behave when their source events are
 * deleted or erased. Each test uses a view and a tag that are named after the test, and an entity
 * that is stored in a different Raft group than the view.
 */
@TestMethodOrder(OrderAnnotation.class)
@FullTier
class DeletedEventsTest {
  private static final int GROUPS = 2;

  private static ActorTestKit kit;
  private static ActorSystem<Void> system;
  private static ProjectionAdmin projections;

  private String name;
  private String entity;
  private long highest;

  @BeforeAll
  static void startStore() {
    var config =
        ConfigFactory.parseString(
            """
            include "pekko-raft-persistence"
            include "pekko-raft-test"
            pekko-raft.event-store.groups = %d
            pekko.projection.restart-backoff { min-backoff = 1ms, max-backoff = 1ms, max-restarts = 2 }
            """
                .formatted(GROUPS));
    kit =
        ActorTestKit.create(
            config
                .withFallback(ConfigFactory.systemProperties())
                .withFallback(ConfigFactory.defaultReferenceUnresolved())
                .resolve());
    system = kit.system();
    projections = RaftStore.get(system).projections();
  }

  @AfterAll
  static void stopStore() {
    kit.shutdownTestKit();
  }

  @BeforeEach
  void name(TestInfo test) {
    name = test.getTestMethod().orElseThrow().getName();
    var groupOfView = Slices.groupOf("@:projection/" + name, GROUPS);
    entity = TestEvents.idInGroup(name, 1 - groupOfView, GROUPS);
  }

  private static <R> R ask(IdRequest<R> request) throws Exception {
    return await(PluginStore.get(system).client().ask(request, Duration.ofMinutes(1)));
  }

  private void write(String... events) throws Exception {
    var records = new ArrayList<EventRecord>();
    for (var event : events) {
      var payload = await(PluginStore.get(system).encode(event));
      records.add(new EventRecord(++highest, 0, "w", payload, "", Optional.empty(), Set.of(name)));
    }
    ask(new Append(entity, Append.ANY, records));
  }

  /** As if the wait for the projections had ended. */
  private void deleteAndSweep(long toSequenceNr) throws Exception {
    ask(new DeleteEvents(entity, toSequenceNr));
    ask(new Sweep(entity, Optional.of(DeletionHolds.EXPIRED)));
  }

  private View<String> view() {
    return View.of(name, String.class);
  }

  /** The entity's row joins its events, and the event "erased" deletes it. */
  private void startView(UnaryOperator<SourceProvider<Offset, EventEnvelope<String>>> wrap) {
    var source =
        EventSourcedProvider.<String>eventsByTag(system, RaftReadJournal.Identifier(), name);
    kit.spawn(
        ProjectionBehavior.create(
            RaftProjection.exactlyOnce(
                ProjectionId.of(name, "1"),
                wrap.apply(source),
                view(),
                (rows, envelope) -> {
                  if (envelope.event().equals("erased")) {
                    rows.delete(envelope.persistenceId());
                  } else {
                    rows.update(envelope.persistenceId(), "", row -> row + envelope.event());
                  }
                })));
  }

  private Optional<String> row() throws Exception {
    return await(ViewReader.of(system, view()).get(entity));
  }

  private void awaitRow(String row) throws Exception {
    awaitValue(this::row, Optional.of(row)::equals);
  }

  private ProjectionStatus status() throws Exception {
    return await(projections.status(name));
  }

  private void awaitStatus(Predicate<ProjectionStatus> condition) throws Exception {
    awaitValue(
        () -> await(projections.list()).projections(),
        all -> all.stream().filter(it -> it.name().equals(name)).anyMatch(condition));
  }

  private void awaitRebuiltRow(String row) throws Exception {
    awaitValue(this::status, it -> it.rebuild().isEmpty());
    awaitRow(row);
  }

  private boolean isRefused(ProjectionStatus status) {
    return status.state() == ProjectionStatus.State.STOPPED
        && status.instances().stream()
            .flatMap(it -> it.lastFailure().stream())
            .anyMatch(it -> it.text().orElseThrow().contains("acceptingGap"));
  }

  /** As if the instance had been refused or killed before it could record its source. */
  private void registerWithoutSource(long buildNumber) throws Exception {
    var stored = StoredProjection.of(PluginStore.get(system), name);
    await(stored.write(new Register(name, buildNumber, "1", Optional.of(List.of()), List.of())));
  }

  /** Starts a view that has processed the event "a", and pauses it. */
  private void pausedView() throws Exception {
    write("a");
    startView(source -> source);
    awaitRow("a");
    await(projections.pause(name));
    // Its reader must not have later events in its buffer.
    awaitValue(
        () -> PluginStore.get(system).readers().running(),
        all -> all.stream().noneMatch(it -> it.query().firstFeed().name().equals(name)));
  }

  @Test
  @DisplayName("a paused view gets the events that were deleted meanwhile, and then they are swept")
  void waits() throws Exception {
    pausedView();
    write("b", "c", "d");
    ask(new DeleteEvents(entity, 3));

    var query =
        PersistenceQuery.get(system)
            .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier());
    assertThat(await(query.currentEventsByTag(name, Offset.noOffset()).runWith(Sink.seq(), system)))
        .hasSize(1);
    awaitStatus(it -> it.heldBack().map(HeldBack::events).equals(Optional.of(2L)));

    await(projections.resume(name));
    awaitRow("abcd");
    awaitStatus(it -> it.heldBack().isEmpty());
    assertThat(status().gap()).isEqualTo(Gap.NONE);
  }

  @Test
  @Order(1) // The views that miss events in other tests would hold the erasure up.
  @DisplayName("an erasure waits until the view has deleted its row for the entity's last event")
  void erasure() throws Exception {
    pausedView();
    write("erased");
    var entities = RaftStore.get(system).storedEntities();

    awaitValue(
        () ->
            await(
                entities
                    .erase(entity, Duration.ofMillis(500))
                    .handle((existed, late) -> "" + late)),
        failure -> failure.contains("TimeoutException") && failure.contains("data: " + name));
    await(projections.resume(name));
    await(entities.erase(entity, Duration.ofMinutes(1), Set.of(name)));

    assertThat(row()).isEmpty();
    assertThat(status().gap()).isEqualTo(Gap.NONE);
  }

  @Test
  @DisplayName("a view that starts after an erasure is complete, and needs no force for a rebuild")
  void erasedBefore() throws Exception {
    write("a", "b");
    await(RaftStore.get(system).storedEntities().delete(entity));
    ask(new Sweep(entity, Optional.of(DeletionHolds.EXPIRED)));
    highest++;
    write("c");

    startView(source -> source);

    awaitRow("c");
    assertThat(status().gap()).isEqualTo(Gap.NONE);
    await(projections.rebuild(name, false));
    awaitRebuiltRow("c");
    assertThat(status().gap()).isEqualTo(Gap.NONE);
  }

  @Test
  @DisplayName("readers do not switch to a rebuild that has missed events")
  void rebuildMisses() throws Exception {
    pausedView();
    await(projections.rebuild(name, false));
    var stored = StoredProjection.of(PluginStore.get(system), name);
    var source = new Feed(Feed.Kind.EVENTS_BY_TAG, name);
    await(stored.write(new Register(name, 1, "1", Optional.of(List.of()), List.of(source))));
    deleteAndSweep(1);

    await(projections.resume(name));

    awaitStatus(
        it -> it.rebuild().flatMap(Rebuild::waitsFor).orElse("").contains("has missed events"));
    assertThat(row()).contains("a");
    assertThat(status().gap()).isEqualTo(Gap.NONE);

    assertThatThrownBy(() -> await(projections.finishRebuild(name)))
        .hasMessageContainingAll("has missed events", "--force");
    await(projections.finishRebuild(name, /* force= */ true));
    assertThat(row()).isEmpty();
    assertThat(status().gap()).isEqualTo(Gap.ACCEPTED);
  }

  @Test
  @DisplayName("a view that has missed events is unreadable, also while paused, until a rebuild")
  void misses() throws Exception {
    pausedView();
    write("b", "c");
    deleteAndSweep(2);
    assertThat(status().gap()).isEqualTo(Gap.MISSED);
    assertUnreadable("has missed events", "ctl accept-gap " + name, "ctl rebuild " + name);
    awaitValue(
        () ->
            await(ClusterMonitor.get(system).status()).problems(Problem.Kind.PROJECTION_INCOMPLETE),
        problems -> problems.stream().anyMatch(it -> it.text().contains(name)));

    await(projections.resume(name));
    assertUnreadable("has missed events");

    assertThatThrownBy(() -> await(projections.rebuild(name, false)))
        .hasMessageContaining("were deleted");
    await(projections.rebuild(name, true));
    awaitRebuiltRow("c");
    assertThat(status().gap()).isEqualTo(Gap.ACCEPTED);
  }

  @Test
  @DisplayName("a paused view notices its gap by itself, and keeps its rows if that is accepted")
  void acceptedLater() throws Exception {
    pausedView();
    write("b", "c");
    deleteAndSweep(2);
    awaitValue(
        () -> await(ViewReader.of(system, view()).get(entity).handle((row, error) -> "" + error)),
        error -> error.contains("has missed events"));

    await(projections.acceptGap(name));
    await(projections.resume(name));

    awaitRow("ac");
    assertThat(status().gap()).isEqualTo(Gap.ACCEPTED);
  }

  @Test
  @DisplayName("a view that no node runs is unreadable as soon as its status shows a gap")
  void stoppedView() throws Exception {
    var source = List.of(new Feed(Feed.Kind.EVENTS_BY_TAG, name));
    var stored = StoredProjection.of(PluginStore.get(system), name);
    await(stored.write(new Register(name, 0, "1", Optional.of(List.of()), source)));
    write("a");
    deleteAndSweep(1);

    assertThat(status().gap()).isEqualTo(Gap.MISSED);

    assertThatThrownBy(this::row).hasMessageContaining("has missed events");
  }

  private void assertUnreadable(String... reasons) {
    var reader = ViewReader.of(system, view());
    var all = view().byKey();
    for (var read :
        List.of(
            reader.get(entity),
            reader.getAll(List.of(entity)),
            reader.page(all, 1),
            reader.count(all),
            reader.stream(all).runWith(Sink.ignore(), system),
            ProjectionReaders.of(system).row(name, "", List.of(entity)),
            ProjectionReaders.of(system).rows(name, "", List.of(), "", Optional.empty(), 1))) {
      assertThatThrownBy(() -> await(read))
          .hasCauseInstanceOf(IllegalStateException.class)
          .hasMessageContainingAll(reasons);
    }
  }

  @Test
  @DisplayName("a new view behind a deletion is refused, and holds nothing back")
  void refused() throws Exception {
    write("a", "b");
    deleteAndSweep(1);

    startView(source -> source);

    awaitStatus(this::isRefused);
    assertUnreadable("was rejected", "--force");
    var stored = StoredProjection.of(PluginStore.get(system), name);
    assertThat(SourcePositions.of(await(stored.state(Optional.empty())))).isEmpty();
    await(projections.rebuild(name, true));
    awaitRebuiltRow("b");
    assertThat(status().gap()).isEqualTo(Gap.ACCEPTED);
  }

  @Test
  @DisplayName("a rebuild that is refused for the gap of a new source can be forced, as it advises")
  void newSourceRefused() throws Exception {
    write("a", "b");
    deleteAndSweep(1);
    var stored = StoredProjection.of(PluginStore.get(system), name);
    var former = new Feed(Feed.Kind.EVENTS_BY_TAG, "former");
    await(stored.write(new Register(name, 0, "1", Optional.of(List.of()), List.of(former))));
    await(projections.rebuild(name, false));
    registerWithoutSource(1);

    await(projections.rebuild(name, true));
    startView(source -> source);

    awaitValue(() -> status().rebuild().orElseThrow().progress().gap(), Gap.ACCEPTED::equals);
  }

  @Test
  @DisplayName("a forced rebuild that lacks nothing is complete, also if a source was unknown")
  void forcedWithoutGap() throws Exception {
    write("a", "b");
    registerWithoutSource(0);
    await(projections.rebuild(name, true));

    startView(source -> source);

    awaitRebuiltRow("ab");
    assertThat(status().gap()).isEqualTo(Gap.NONE);
  }

  @Test
  @DisplayName("a forced rebuild also accepts a gap that only its reader notices")
  void forcedDuringSweep() throws Exception {
    write("a", "b");
    registerWithoutSource(0);
    await(projections.rebuild(name, true));
    var stored = StoredProjection.of(PluginStore.get(system), name);
    var tag = new Feed(Feed.Kind.EVENTS_BY_TAG, name);
    await(stored.write(new Register(name, 1, "1", Optional.of(List.of()), List.of(tag))));
    deleteAndSweep(1);

    startView(source -> source);

    awaitRebuiltRow("b");
    assertThat(status().gap()).isEqualTo(Gap.ACCEPTED);
  }

  @Test
  @DisplayName("forcing a rebuild with an unknown source does not cover a later deletion")
  void forcedBeforeGap() throws Exception {
    registerWithoutSource(0);
    await(projections.rebuild(name, true));
    write("a", "b");
    deleteAndSweep(1);

    startView(source -> source);

    awaitStatus(it -> it.rebuild().map(Rebuild::progress).filter(this::isRefused).isPresent());
  }

  @Test
  @DisplayName("an application may accept that gap, which does not cover a later one")
  void accepted() throws Exception {
    write("a", "b");
    deleteAndSweep(1);

    startView(RaftProjection::acceptingGap);
    awaitRow("b");
    assertThat(status().gap()).isEqualTo(Gap.ACCEPTED);
    assertThat(status().isIncomplete()).isTrue();

    await(projections.pause(name));
    write("c");
    deleteAndSweep(3);
    assertThat(status().gap()).isEqualTo(Gap.MISSED);
  }

  @Test
  @DisplayName("a projection whose initial offset follows the deleted events has no gap")
  void initialOffset() throws Exception {
    write("a", "b");
    var first = ask(TestEvents.replay(entity, 1)).offsets().get(0);
    deleteAndSweep(1);

    startView(source ->
        RaftProjection.withInitialOffset(
            source, () -> CompletableFuture.completedStage(Optional.of(Offset.sequence(first)))));

    awaitRow("b");
    // The status calls any view with an initial offset incomplete.
    var state = await(StoredProjection.of(PluginStore.get(system), name).state(Optional.empty()));
    assertThat(state.gap().acceptedTo()).isZero();
    assertThat(status().gap()).isNotEqualTo(Gap.MISSED);
  }
}
