package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewIndex;
import io.pekkoraft.projection.ViewQuery;
import io.pekkoraft.projection.ViewRow;
import io.pekkoraft.projection.javadsl.RaftProjection;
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
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;

/**
 * Scenarios for the maintenance of a view: switching readers to the rebuilt rows, adding an index,
 * and an operator's handling of a projection instance that no longer runs. The view counts the
 * events of each entity, with one instance for the tag "a" and one for the tag "b".
 */
public final class ViewMaintenanceScenarios {
  private static final String NAME = "counts";
  private static final View<Long> VIEW = View.of(NAME, Long.class);
  private static final ViewIndex<Long, Number> COUNT = ViewIndex.number("count", count -> count);

  private final Hosts hosts;
  private final Host host;
  private final Map<String, ProjectionDaemon> instances = new HashMap<>();
  private final Map<String, Long> written = new HashMap<>();

  /** The handler fails on the events of these entities. */
  private Set<String> poisoned = Set.of();

  private ViewMaintenanceScenarios(Hosts hosts) {
    this.hosts = hosts;
    this.host = hosts.anyOf(hosts.all());
  }

  private static void run(long seed, Consumer<ViewMaintenanceScenarios> scenario) {
    Hosts.run(
        seed,
        3,
        hosts -> {
          hosts.settle();
          var scenarios = new ViewMaintenanceScenarios(hosts);
          scenarios.deploy(VIEW);
          scenarios.write("a", "ann");
          scenarios.write("b", "bob");
          scenarios.awaitAllEvents();
          scenario.accept(scenarios);
        });
  }

  /** One instance fails on an event, and the node that has just frozen the old rows crashes. */
  public static void abandonedSwitch(long seed) {
    run(seed, ViewMaintenanceScenarios::abandonedSwitch);
  }

  private void abandonedSwitch() {
    poisoned = Set.of(idOf("eve"));
    write("b", "eve");
    operate(admin -> admin.rebuild(NAME, /* force= */ false));
    await(host.ask(new ChangeRebuild(NAME, 1, ChangeRebuild.Step.FREEZE)));
    assertThat(status().rebuild().orElseThrow().frozen()).isTrue();

    write("a", "ann");
    awaitValue("the other instance goes on", () -> count(idOf("ann")) == 2);
    assertThat(status().rebuild().orElseThrow().abandonedSwitches()).isEqualTo(1);

    poisoned = Set.of();
    awaitStatus("the readers have switched", it -> it.rebuild().isEmpty());
    awaitAllEvents();
  }

  /**
   * A release adds two indexes, one of which throws for some rows. The next release corrects it.
   */
  public static void failedIndex(long seed) {
    run(seed, ViewMaintenanceScenarios::failedIndex);
  }

  private void failedIndex() {
    var broken = ViewIndex.<Long>number("share", ViewMaintenanceScenarios::shareIfEven);
    write("a", "ann");
    awaitAllEvents();

    deploy(VIEW.withIndex(COUNT).withIndex(broken));
    awaitValue("the status has a problem", () -> problems().contains(Problem.Kind.INDEX_FAILED));
    write("b", "bob");
    write("b", "bob"); // The handler writes a row for which the index throws.
    awaitAllEvents();

    assertThat(status().state()).isEqualTo(ProjectionStatus.State.RUNNING);
    assertThat(status().view().orElseThrow().failedIndexes()).containsExactly(broken.id());
    assertThat(status().instances().toString()).contains("is odd");
    var view = VIEW.withIndex(COUNT).withIndex(broken);
    assertThat(await(page(view, view.by(COUNT)))).hasSize(2);
    assertThat(failureOf(page(view, view.by(broken)))).contains("has failed");

    var corrected = ViewIndex.<Long>number("share", count -> 6 / count);
    var next = VIEW.withIndex(COUNT).withIndex(corrected);
    deploy(next);
    awaitStatus("the index is filled", it -> it.view().orElseThrow().incompleteIndexes().isEmpty());
    assertThat(await(page(next, next.by(corrected))))
        .extracting(ViewRow::value)
        .containsExactly(3L, 2L);
    awaitValue("the problem has ended", () -> problems().isEmpty());
  }

  /** The backfill itself fails for a while, for a reason that says nothing about the index. */
  public static void failedBackfill(long seed) {
    run(seed, ViewMaintenanceScenarios::failedBackfill);
  }

  private void failedBackfill() {
    var lacksMemory = new AtomicBoolean(true);
    var index =
        ViewIndex.<Long>number(
            "count",
            count -> {
              if (count == 1 && lacksMemory.get()) {
                throw new OutOfMemoryError("It is thrown on purpose.");
              }
              return count;
            });
    deploy(VIEW.withIndex(index));
    awaitStatus("the status shows the failure", it -> it.toString().contains("on purpose"));
    assertThat(status().state()).isEqualTo(ProjectionStatus.State.RUNNING);

    lacksMemory.set(false);
    awaitStatus("the index is filled", it -> it.view().orElseThrow().incompleteIndexes().isEmpty());
  }

  private static long shareIfEven(long count) {
    if (count % 2 == 1) {
      throw new IllegalStateException("The count is odd.");
    }
    return 6 / count;
  }

  /** The application no longer starts the instance for "b", whose events are then deleted. */
  public static void retiredInstance(long seed) {
    run(seed, ViewMaintenanceScenarios::retiredInstance);
  }

  private void retiredInstance() {
    assertThat(failureOf(attempt(admin -> admin.retire(NAME, "b", true)))).contains("may run");
    stop("b");
    write("b", "eve");
    await(host.ask(new DeleteEntity(idOf("eve"), 1)));
    awaitValue(
        "the status has a problem",
        () -> problems().contains(Problem.Kind.PROJECTION_HOLDS_DELETIONS));

    assertThat(failureOf(attempt(admin -> admin.retire(NAME, "b", false)))).contains("--force");
    operate(admin -> admin.retire(NAME, "b", true));

    awaitStatus("no deletion waits", it -> it.heldBack().isEmpty());
    awaitValue("the problem has ended", () -> problems().isEmpty());
    assertThat(status().state()).isEqualTo(ProjectionStatus.State.RUNNING);
    assertThat(status().gap()).isEqualTo(ProjectionStatus.Gap.ACCEPTED);
    stop("a");
    assertThat(failureOf(attempt(admin -> admin.retire(NAME, "a", true)))).contains("ctl drop");

    deploy(VIEW);
    write("b", "bob");
    awaitStatus("the instance is back", it -> it.gap() == ProjectionStatus.Gap.MISSED);
    operate(admin -> admin.acceptGap(NAME));
    awaitValue("it continues from its offset", () -> count(idOf("bob")) == 2);
  }

  /**
   * The tag "b" is no longer written, so the view stays complete, and a rebuild does without it.
   */
  public static void unusedTag(long seed) {
    run(seed, ViewMaintenanceScenarios::unusedTag);
  }

  private void unusedTag() {
    stop("b");
    operate(admin -> admin.retire(NAME, "b", false));
    assertThat(status().gap()).isEqualTo(ProjectionStatus.Gap.NONE);

    write("b", "bob");
    awaitStatus("the view says that it lacks the event", ProjectionStatus::isIncomplete);

    operate(admin -> admin.rebuild(NAME, false));
    awaitStatus("the readers have switched", it -> it.rebuild().isEmpty());
    assertThat(status().gap()).isEqualTo(ProjectionStatus.Gap.NONE);
    assertThat(count(idOf("bob"))).isZero();
  }

  // The application

  private void deploy(View<Long> view) {
    List.of("a", "b").forEach(tag -> start(tag, view));
  }

  private void start(String tag, View<Long> view) {
    stop(tag);
    instances.put(
        tag,
        new ProjectionDaemon(
            hosts,
            hosts.anyOf(hosts.all()),
            at ->
                RaftProjection.exactlyOnce(
                        ProjectionId.of(NAME, tag),
                        EventSourcedProvider.<String>eventsByTag(
                            at.process().system(), RaftReadJournal.Identifier(), tag),
                        view,
                        (rows, envelope) -> {
                          if (poisoned.contains(envelope.persistenceId())) {
                            throw new IllegalStateException("The handler fails on purpose.");
                          }
                          rows.update(envelope.persistenceId(), 0L, count -> count + 1);
                        })
                    .withRestartBackoff(Duration.ofMillis(500), Duration.ofSeconds(1), 0.2)));
  }

  private void stop(String tag) {
    var running = instances.remove(tag);
    if (running != null) {
      running.stop();
      hosts.runFor(Duration.ofMillis(500));
    }
  }

  private static String idOf(String name) {
    return "Customer|" + name;
  }

  private void write(String tag, String name) {
    long number = written.merge(idOf(name), 1L, Long::sum);
    var payload = new PayloadCodec(host.process().system()).encodeAsync("event").join();
    var event = new EventRecord(number, 0, "w", payload, "", Optional.empty(), Set.of(tag));
    await(host.ask(new Append(idOf(name), number - 1, List.of(event))));
  }

  private CompletableFuture<List<ViewRow<Long>>> page(View<Long> view, ViewQuery<Long, ?> query) {
    return request(
        system -> ViewReader.of(system, view).page(query, 100).thenApply(it -> it.rows()));
  }

  private long count(String id) {
    return await(request(system -> ViewReader.of(system, VIEW).get(id))).orElse(0L);
  }

  private void awaitAllEvents() {
    awaitValue(
        "the view has all events",
        () -> written.keySet().stream().allMatch(id -> count(id) == written.get(id)));
  }

  // The operator

  private <R> R operate(Function<ProjectionAdmin, CompletionStage<R>> operation) {
    return await(attempt(operation));
  }

  private <R> CompletableFuture<R> attempt(
      Function<ProjectionAdmin, CompletionStage<R>> operation) {
    return request(system -> operation.apply(RaftStore.get(system).projections()));
  }

  private ProjectionStatus status() {
    return operate(admin -> admin.status(NAME));
  }

  private List<Problem.Kind> problems() {
    var all = request(system -> JournalNode.get(system).maintenance().projections().problems());
    return await(all).stream().map(Problem::kind).toList();
  }

  private void awaitStatus(String goal, Predicate<ProjectionStatus> condition) {
    awaitValue(goal, () -> condition.test(status()));
  }

  /** The condition sends requests, so it must run between the steps of the simulation. */
  private void awaitValue(String goal, BooleanSupplier condition) {
    var deadline = hosts.time().plusSeconds(20);
    while (!condition.getAsBoolean()) {
      assertThat(hosts.time()).as("the time by which %s", goal).isLessThan(deadline);
      hosts.runFor(Duration.ofMillis(250));
    }
  }

  private <R> CompletableFuture<R> request(Function<ActorSystem<?>, CompletionStage<R>> call) {
    var system = host.process().system();
    return host.request(() -> call.apply(system));
  }

  private <R> R await(CompletableFuture<R> request) {
    hosts.await("the request is answered", request::isDone);
    return request.join();
  }

  private String failureOf(CompletableFuture<?> request) {
    return await(request.handle((result, failure) -> String.valueOf(failure)));
  }
}
