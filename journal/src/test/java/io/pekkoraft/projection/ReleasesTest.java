package io.pekkoraft.projection;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.FullTier;
import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadRows;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewHandler;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.store.javadsl.ProjectionAdmin;
import io.pekkoraft.store.javadsl.RaftStore;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests the steps that the user guide gives for each kind of change to a view, such as a new index,
 * a new field or a corrected handler. Each new application release is deployed to two projection
 * instances, one after the other. Meanwhile, events are written, and readers of both the old and
 * the new release query the view.
 */
@FullTier
class ReleasesTest extends ProjectionFixture {
  /**
   * The fields of all releases, because one actor system has one class for a row. A release writes
   * null for a field that it does not know, as its serializer would leave that out.
   */
  record Customer(long orders, String phone, Long phoneNumber) implements CborSerializable {}

  record OtherFields(long orders) implements CborSerializable {}

  private static final int CUSTOMERS = 20;
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final ViewIndex<Customer, Number> ORDERS =
      ViewIndex.number("orders", Customer::orders);
  private static final ViewIndex<Customer, Number> COUNT =
      ViewIndex.number("count", Customer::orders);

  /**
   * @param query with which its readers get all rows
   * @param field that its readers need in each row
   */
  private record Release(
      View<Customer> view,
      ViewQuery<Customer, ?> query,
      UnaryOperator<Customer> handler,
      Function<Customer, ?> field) {

    Release reading(Function<Customer, ?> other) {
      return new Release(view, query, handler, other);
    }
  }

  private final Map<Integer, ActorRef<ProjectionBehavior.Command>> instances = new HashMap<>();
  private final Map<Integer, Release> deployed = new ConcurrentHashMap<>();
  private final ProjectionAdmin admin = RaftStore.get(system).projections();
  private volatile boolean isReading = true;
  private CompletableFuture<?> readers = CompletableFuture.completedFuture(null);

  /** How many events each customer has. */
  private long orders;

  private View<Customer> view() {
    return View.of(name, Customer.class);
  }

  private static Customer count(Customer row) {
    return new Customer(row.orders() + 1, null, null);
  }

  private static Customer countWithPhone(Customer row) {
    return new Customer(row.orders() + 1, "555", null);
  }

  private Release release(int version, UnaryOperator<Customer> handler) {
    return new Release(view().withVersion(version), view().byKey(), handler, Customer::orders);
  }

  private static Release querying(View<Customer> view, ViewIndex<Customer, Number> index) {
    return new Release(view, view.by(index), ReleasesTest::count, Customer::orders);
  }

  private <R> Projection<?> projection(
      int half, View<R> view, ViewHandler<EventEnvelope<String>, R> handler) {
    return RaftProjection.exactlyOnce(
        ProjectionId.of(name, "" + half),
        EventSourcedProvider.<String>eventsBySlices(
            system, RaftReadJournal.Identifier(), name, 512 * half, 512 * half + 511),
        view,
        handler);
  }

  private void stop(int half) {
    var actor = instances.remove(half);
    if (actor != null) {
      actor.tell(ProjectionBehavior.stopMessage());
      kit.createTestProbe().expectTerminated(actor, PATIENCE);
    }
  }

  private void replace(int half, Release release) {
    stop(half);
    deployed.put(half, release);
    var projection =
        projection(
            half,
            release.view(),
            (rows, event) ->
                rows.update(
                    event.persistenceId(), new Customer(0, null, null), release.handler()::apply));
    instances.put(half, kit.spawn(ProjectionBehavior.create(projection)));
  }

  private void write() throws Exception {
    var store = PluginStore.get(system);
    var event =
        new EventRecord(
            ++orders, 0, "w", await(store.encode("order")), "", Optional.empty(), Set.of());
    var appends =
        IntStream.range(0, CUSTOMERS)
            .mapToObj(it -> store.ask(new Append(name + "|" + it, orders - 1, List.of(event))));
    await(CompletionStages.all(appends.toList()));
  }

  private void writeAndWait() throws Exception {
    write();
    await(ViewReader.of(system, view()).awaitCurrent(Set.of(name), PATIENCE));
  }

  private List<Customer> read(Release release) {
    var page =
        CompletionStages.await(ViewReader.of(system, release.view()).page(release.query(), 100));
    return page.rows().stream().map(ViewRow::value).toList();
  }

  private List<Customer> rows() {
    return read(deployed.get(0));
  }

  private void queryOnAllNodes() {
    deployed
        .values()
        .forEach(release ->
            assertThat(read(release))
                .hasSize(CUSTOMERS)
                .allMatch(row -> release.field().apply(row) != null));
  }

  private void start(Release release) throws Exception {
    replace(0, release);
    replace(1, release);
    writeAndWait();
    readers =
        CompletableFuture.runAsync(
            () -> {
              while (isReading) {
                queryOnAllNodes();
              }
            },
            task -> new Thread(task).start());
  }

  private void deploy(Release release) throws Exception {
    for (var half : List.of(0, 1)) {
      replace(half, release);
      writeAndWait();
      queryOnAllNodes();
    }
  }

  private ProjectionStatus awaitStatus(Predicate<ProjectionStatus> condition) throws Exception {
    return awaitValue(() -> await(admin.status(name)), condition::test);
  }

  @AfterEach
  void noQueryHasFailed() throws Exception {
    isReading = false;
    List.of(0, 1).forEach(this::stop);
    await(readers);
  }

  @Test
  @DisplayName("an index is added, and the one that it renames is removed")
  void indexes() throws Exception {
    var both = view().withIndex(ORDERS).withIndex(COUNT);
    start(querying(view().withIndex(ORDERS), ORDERS));

    deploy(querying(both, ORDERS));
    awaitStatus(status -> status.view().orElseThrow().incompleteIndexes().isEmpty());
    deploy(querying(both, COUNT));
    deploy(querying(view().withIndex(COUNT), COUNT));

    assertThat(rows()).containsOnly(new Customer(orders, null, null));
  }

  @Test
  @DisplayName("a new field survives an instance that moves to an old node, until a rollback")
  void fieldAndRollback() throws Exception {
    var old = release(1, ReleasesTest::count);
    var next = release(2, ReleasesTest::countWithPhone);
    start(old);
    deploy(next);

    replace(0, old);
    write();
    assertThat(awaitFailure()).contains("higher version", "ctl roll-back");
    assertThat(rows()).extracting(Customer::phone).containsOnly("555");

    deploy(next);
    assertThat(rows()).containsOnly(new Customer(orders, "555", null));

    replace(0, old);
    replace(1, old);
    await(admin.rollBack(name));
    writeAndWait();
    assertThat(rows()).containsOnly(new Customer(orders, null, null));
  }

  @Test
  @DisplayName("a field gets another name and type, and the old one is removed")
  void changedField() throws Exception {
    var writingBoth = release(2, row -> new Customer(row.orders() + 1, "555", 555L));
    var writingNew = release(3, row -> new Customer(row.orders() + 1, null, 555L));
    start(release(1, ReleasesTest::countWithPhone).reading(Customer::phone));

    deploy(writingBoth.reading(Customer::phone));
    deploy(writingBoth.reading(Customer::phoneNumber));
    deploy(writingNew.reading(Customer::phoneNumber));

    assertThat(rows()).containsOnly(new Customer(orders, null, 555L));
  }

  @Test
  @DisplayName("a release that changes the fields and keeps the version does not start")
  void forgottenVersion() throws Exception {
    start(release(1, ReleasesTest::count));
    stop(0);

    spawn(projection(0, View.of(name, OtherFields.class), (rows, event) -> {}));

    assertThat(awaitFailure()).contains("other fields", "withVersion(2)");
  }

  @Test
  @DisplayName("a corrected handler rebuilds the view, and a page token outlasts the switch")
  void correctedHandler() throws Exception {
    start(release(1, row -> count(count(row))));
    deploy(release(2, ReleasesTest::count));
    var reader = ViewReader.of(system, view());
    var token = await(reader.page(view().byKey(), 5)).nextPageToken().orElseThrow();

    await(admin.rebuild(name, false));
    while (await(admin.status(name)).rebuild().isPresent()) {
      writeAndWait();
      assertThat(rows()).allMatch(row -> row.orders() >= orders);
    }

    assertThat(rows()).containsOnly(new Customer(orders, null, null));
    assertThat(await(reader.page(view().byKey().after(token), 100)).rows()).hasSize(CUSTOMERS - 5);
  }

  @Test
  @DisplayName("a rebuild goes on although the instances fail on the old rows")
  void unusableRows() throws Exception {
    start(release(1, ReleasesTest::countWithPhone));
    var strict = release(2, row -> row.phone() == null ? count(row) : null);
    replace(0, strict);
    replace(1, strict);
    write();
    awaitFailure();

    await(admin.rebuild(name, false));
    awaitStatus(status -> status.rebuild().isEmpty());

    writeAndWait();
    assertThat(rows()).containsOnly(new Customer(orders, null, null));
  }

  @Test
  @DisplayName("a rebuild waits for a missing instance, loses a deleted row, and can be cancelled")
  void missingInstance() throws Exception {
    start(release(1, ReleasesTest::count));
    isReading = false;
    await(readers);
    stop(1);
    var key =
        IntStream.range(0, CUSTOMERS)
            .mapToObj(it -> name + "|" + it)
            .filter(it -> Slices.sliceOf(it) < 512)
            .findFirst()
            .orElseThrow();
    var inRebuild = new ReadRows(name, 1, List.of(TestRows.key(key)));

    await(admin.rebuild(name, false));
    awaitStatus(it -> it.rebuild().orElseThrow().progress().view().isPresent());
    awaitValue(() -> await(stored.read(inRebuild)).rows().get(0).value(), Optional::isPresent);
    assertThat(await(admin.status(name)).rebuild().orElseThrow().waitsFor())
        .hasValue("an instance for each part of its source");

    await(admin.deleteRow(name, key));
    assertThat(await(stored.read(inRebuild)).rows().get(0).value()).isEmpty();

    await(admin.cancelRebuild(name));
    assertThat(await(admin.status(name)).rebuild()).isEmpty();
    assertThat(rows()).hasSize(CUSTOMERS - 1);
  }
}
