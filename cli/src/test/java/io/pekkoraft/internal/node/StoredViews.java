package io.pekkoraft.internal.node;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.Account;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.admin.ProjectionStatus.Gap;
import io.pekkoraft.admin.ProjectionStatus.HeldBack;
import io.pekkoraft.internal.node.operator.EntityReader;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewIndex;
import io.pekkoraft.projection.ViewKey;
import io.pekkoraft.projection.ViewQuery;
import io.pekkoraft.projection.ViewTable;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.projection.javadsl.ViewTransaction;
import io.pekkoraft.store.javadsl.ProjectionAdmin;
import io.pekkoraft.store.javadsl.RaftStore;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.projection.HandlerRecoveryStrategy;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.stream.javadsl.Sink;

/**
 * Provides two views (read models that projections fill) for {@link StoredFormatsTest}. The view
 * "orders" has named tables, compound keys and indexes, a version, a skipped event, slices that
 * were handed over between projection instances, and deleted events that are retained until the
 * view has processed them. The view "fillers" has an accepted gap (events that were removed before
 * it read them), the rows of a finished rebuild, and a rebuild in progress. Do not change the name
 * or the components of {@link Line}, because the stored data of earlier releases contains them.
 */
final class StoredViews {
  /** With the default, held events would expire 3.5 days after a release. */
  static final String SETTINGS = "pekko-raft.event-store.erase-within = 36500d\n";

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int VERSION = 2;

  /** Their slices are in the lower and in the upper half. */
  private static final String LOWER = "Order|ann";

  private static final String UPPER = "Order|bob";

  record Line(String product, long position, List<String> labels) implements CborSerializable {}

  private static final ViewIndex<Line, Object> BY_PRODUCT =
      ViewIndex.compound(
          "by-product",
          ViewIndex.text("product", Line::product),
          ViewIndex.instant("time", line -> Instant.ofEpochSecond(line.position())));
  private static final ViewIndex<Line, String> LABEL = ViewIndex.texts("label", Line::labels);
  private static final ViewTable<Line> LINES =
      ViewTable.of("lines", Line.class)
          .withKey(String.class, Long.class)
          .withIndex(BY_PRODUCT)
          .withIndex(LABEL);
  private static final ViewTable<Long> COUNTS = ViewTable.of("counts", Long.class);
  private static final View<Void> ORDERS =
      View.of("orders").withTable(LINES).withTable(COUNTS).withVersion(VERSION);

  /** The row of an account says which start of the projection has filled it. */
  private static final View<String> FILLERS = View.of("fillers", String.class);

  private final ActorSystem<?> system;
  private final ProjectionAdmin projections;
  private final List<ActorRef<ProjectionBehavior.Command>> running = new ArrayList<>();

  StoredViews(ActorSystem<?> system) {
    this.system = system;
    this.projections = RaftStore.get(system).projections();
  }

  /** Events of an account must have been swept before. */
  void writeBeforeSnapshots() throws Exception {
    startOrders(VERSION, 0, 1023);
    append(LOWER, 1, "tea");
    append(LOWER, 2, "poison");
    append(LOWER, 3, "rice");
    append(UPPER, 1, "rice");
    awaitCount("rice", 2);
    startFillers("first");
    awaitFiller("first");
    stopAll();

    startHalvesOfOrders();
    await(projections.rebuild(FILLERS.name(), /* force= */ true));
    startFillers("second");
    append(LOWER, 4, "tea");
    append(UPPER, 2, "tea");
    awaitCount("tea", 3);
    awaitStatus(FILLERS, status -> status.rebuild().isEmpty());
    stopAll();

    appendAndDelete("Order|deleted-1");
  }

  void writeAfterSnapshots() throws Exception {
    appendAndDelete("Order|deleted-2");
    await(projections.rebuild(FILLERS.name(), /* force= */ true));
  }

  void assertContent() throws Exception {
    assertTables();
    assertInstancesAndSkips();
    assertOlderReleaseFails();
    assertHeldEventsArrive();
    assertNewEventsArrive();
    assertRebuildContinues();
  }

  private void assertTables() throws Exception {
    assertThat(positions(LINES.byKey().within(LOWER))).containsExactly(1L, 3L, 4L);
    assertThat(positions(LINES.by(BY_PRODUCT).within("tea").atLeast(Instant.ofEpochSecond(2))))
        .containsExactly(2L, 4L);
    assertThat(positions(LINES.by(LABEL).equalTo("RICE"))).containsExactlyInAnyOrder(1L, 3L);
    assertThat(positions(LINES.by(LABEL).equalTo("food"))).hasSize(5);
    assertThat(await(reader().table(LINES).get(ViewKey.of(UPPER, 1))))
        .contains(new Line("rice", 1, List.of("food", "RICE")));
    assertThat(count("tea")).contains(3L);
  }

  private void assertInstancesAndSkips() throws Exception {
    var status = await(projections.status(ORDERS.name()));
    assertThat(status.instances())
        .extracting(ProjectionStatus.Instance::key)
        .containsExactly("0-511", "512-1023");
    assertThat(status.skipped()).isEqualTo(1);
    await(reader().awaitEvent(LOWER, 1, TIMEOUT));
    assertThatThrownBy(() -> await(reader().awaitEvent(LOWER, 2, TIMEOUT)))
        .hasMessageContaining("skipped");
  }

  /** The held events concern the count of tea, which the newer release has written. */
  private void assertOlderReleaseFails() throws Exception {
    startOrders(VERSION - 1, 0, 511);
    startOrders(VERSION - 1, 512, 1023);
    awaitStatus(
        ORDERS,
        status ->
            status.instances().stream()
                .flatMap(instance -> instance.lastFailure().stream())
                .anyMatch(failure -> failure.text().orElseThrow().contains("higher version")));
    stopAll();
  }

  private void assertHeldEventsArrive() throws Exception {
    assertThat(await(EntityReader.of(system).events("Order|deleted-1", 1, 1))).isEmpty();
    awaitStatus(ORDERS, status -> status.heldBack().map(HeldBack::events).equals(Optional.of(2L)));

    startHalvesOfOrders();
    await(reader().awaitCurrent(List.of("Order"), TIMEOUT));

    assertThat(count("tea")).contains(5L);
    assertThat(count("rice")).as("no event is repeated").contains(2L);
    assertThat(await(projections.status(ORDERS.name())).gap()).isEqualTo(Gap.NONE);
  }

  /** The kept skip belongs to another entity, so it must not fail this wait. */
  private void assertNewEventsArrive() throws Exception {
    append(UPPER, 3, "rice");
    await(reader().awaitEvent(UPPER, 3, TIMEOUT));

    assertThat(count("rice")).contains(3L);
    assertThat(positions(LINES.byKey().within(UPPER))).containsExactly(1L, 2L, 3L);
    var status = await(projections.status(ORDERS.name()));
    assertThat(status.gap()).isEqualTo(Gap.NONE);
    assertThat(status.rebuild()).isEmpty();
  }

  private void assertRebuildContinues() throws Exception {
    var status = await(projections.status(FILLERS.name()));
    assertThat(status.gap()).isEqualTo(Gap.ACCEPTED);
    assertThat(status.rebuild()).isPresent();
    assertThat(filler()).contains("second");

    startFillers("third");
    awaitFiller("third");
  }

  private void append(String id, long sequenceNr, String product) throws Exception {
    var store = PluginStore.get(system);
    var payload = await(store.encode(product));
    var event = new EventRecord(sequenceNr, 0, "writer", payload, "", Optional.empty(), Set.of());
    await(store.client().ask(new Append(id, Append.ANY, List.of(event)), TIMEOUT));
  }

  private void appendAndDelete(String id) throws Exception {
    append(id, 1, "tea");
    await(RaftStore.get(system).storedEntities().delete(id));
  }

  private static void process(ViewTransaction<Void> rows, EventEnvelope<String> envelope) {
    var product = envelope.event();
    if (product.equals("poison")) {
      throw new IllegalArgumentException("The test lets this event fail.");
    }
    var labels = List.of("food", product.toUpperCase(Locale.ROOT));
    var position = envelope.sequenceNr();
    rows.table(LINES)
        .put(ViewKey.of(envelope.persistenceId(), position), new Line(product, position, labels));
    rows.table(COUNTS).update(product, 0L, count -> count + 1);
  }

  private void startHalvesOfOrders() {
    startOrders(VERSION, 0, 511);
    startOrders(VERSION, 512, 1023);
  }

  private void startOrders(int version, int minSlice, int maxSlice) {
    start(
        RaftProjection.exactlyOnce(
                ProjectionId.of(ORDERS.name(), minSlice + "-" + maxSlice),
                EventSourcedProvider.<String>eventsBySlices(
                    system, RaftReadJournal.Identifier(), "Order", minSlice, maxSlice),
                ORDERS.withVersion(version),
                StoredViews::process)
            .withRecoveryStrategy(HandlerRecoveryStrategy.skip()));
  }

  private void startFillers(String filler) {
    start(
        RaftProjection.exactlyOnce(
            ProjectionId.of(FILLERS.name(), Account.TAG),
            RaftProjection.acceptingGap(
                EventSourcedProvider.<Account.Changed>eventsByTag(
                    system, RaftReadJournal.Identifier(), Account.TAG)),
            FILLERS,
            (rows, envelope) -> rows.put(envelope.persistenceId(), filler)));
  }

  private void start(Projection<?> projection) {
    var name = UUID.randomUUID().toString();
    running.add(system.systemActorOf(ProjectionBehavior.create(projection), name, Props.empty()));
  }

  private void stopAll() throws Exception {
    for (var instance : running) {
      await(
          Patterns.gracefulStop(
              Adapter.toClassic(instance), TIMEOUT, ProjectionBehavior.stopMessage()));
    }
    running.clear();
  }

  private ViewReader<Void> reader() {
    return ViewReader.of(system, ORDERS);
  }

  private List<Long> positions(ViewQuery<Line, ?> query) throws Exception {
    return await(
        reader().stream(query).map(row -> row.value().position()).runWith(Sink.seq(), system));
  }

  private Optional<Long> count(String product) throws Exception {
    return await(reader().table(COUNTS).get(product));
  }

  private void awaitCount(String product, long count) throws Exception {
    awaitValue(() -> count(product), Optional.of(count)::equals);
  }

  /** This account gets no further events, so only a rebuild changes its row. */
  private Optional<String> filler() throws Exception {
    return await(ViewReader.of(system, FILLERS).get("Account|repaired"));
  }

  private void awaitFiller(String filler) throws Exception {
    awaitValue(this::filler, Optional.of(filler)::equals);
  }

  private void awaitStatus(View<?> view, Predicate<ProjectionStatus> condition) throws Exception {
    awaitValue(() -> await(projections.status(view.name())), condition);
  }
}
