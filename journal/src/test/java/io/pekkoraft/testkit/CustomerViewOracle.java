package io.pekkoraft.testkit;

import static io.pekkoraft.testkit.CustomerView.LINES;
import static io.pekkoraft.testkit.CustomerView.SUMMARIES;
import static java.util.Comparator.comparingLong;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.RaftException;
import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.admin.ProjectionStatus.Gap;
import io.pekkoraft.admin.ProjectionStatus.State;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.projection.ViewQuery;
import io.pekkoraft.projection.ViewRow;
import io.pekkoraft.projection.javadsl.ViewPage;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.testkit.CustomerEvents.Entity;
import io.pekkoraft.testkit.CustomerEvents.Event;
import io.pekkoraft.testkit.CustomerEvents.Kind;
import io.pekkoraft.testkit.CustomerView.Input;
import io.pekkoraft.testkit.CustomerView.Mark;
import io.pekkoraft.testkit.CustomerView.Summary;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Checks one {@link CustomerView}, using only what an application can observe through the public
 * API. The rules are:
 *
 * <ul>
 *   <li>The view equals the result of applying all of its events, unless its status or an error
 *       returned to a reader reports otherwise. Such a report must have a cause, such as events
 *       that were deleted before the view read them.
 *   <li>A read includes every event that an earlier read included or that an earlier completed wait
 *       guaranteed.
 *   <li>After an erasure has succeeded, no table contains a row that the handler would have
 *       deleted.
 * </ul>
 */
final class CustomerViewOracle {
  private static final Duration SHORT_WAIT = Duration.ofSeconds(2);
  private static final Duration LONG_WAIT = Duration.ofSeconds(30);

  /** All rows of a table fit into one page, which is read at one instant. */
  private static final int PAGE_SIZE = 10_000;

  final CustomerView view;

  private final CustomerViewLoad load;
  private final Hosts hosts;
  private final CustomerEvents events;

  /** The events that the view must include, each with the start of the last call that showed it. */
  private final Map<Event, Duration> promised = new LinkedHashMap<>();

  CustomerViewOracle(CustomerViewLoad load, CustomerView view) {
    this.load = load;
    this.hosts = load.hosts;
    this.events = load.events;
    this.view = view;
  }

  // The reasons for which a view may lack events.

  /** A new view or a rebuild may leave out a deleted entity, and still is complete. */
  private boolean mayIgnore(Entity entity) {
    return entity.deletedAt.compareTo(view.filledAt) < 0;
  }

  /** A view that lacks such an event is incomplete. */
  private boolean mayMiss(Event event) {
    return event.expiredAt.compareTo(view.filledAt) < 0 || event.entity.isForced;
  }

  private boolean mayLack(Event event) {
    return mayMiss(event) || mayIgnore(event.entity);
  }

  boolean mayHaveGap() {
    return events.all().anyMatch(this::mayMiss);
  }

  boolean mayBeRejected() {
    return !view.input.isSupported() || !view.acceptsGap && mayHaveGap();
  }

  private boolean mayRefuseRead() {
    return mayBeRejected() || mayHaveGap();
  }

  /** The store no longer knows the tags of a deleted event, or which event a skip concerns. */
  private boolean mayRefuseWaitFor(Event event) {
    var isDeleted = event.entity.isDeleted() || !event.expiredAt.equals(CustomerEvents.NEVER);
    return mayBeRejected()
        || mayHaveGap()
        || isDeleted && view.input == Input.TAG
        || events.hasBadEventInSliceOf(event.entity);
  }

  // Readers.

  void awaitEventAndRead(Event event) {
    var began = hosts.time();
    ask(
        "A wait for " + event,
        host -> view.readerOn(host).awaitEvent(event.entity.id, event.number, SHORT_WAIT),
        () -> mayRefuseWaitFor(event),
        done -> {
          if (!mayIgnore(event.entity)) {
            event.entity.events.stream().limit(event.number).forEach(it -> promise(it, began));
          }
          read();
        });
  }

  CompletableFuture<?> awaitCurrentAndRead() {
    return awaitCurrent(SHORT_WAIT).thenRun(this::read);
  }

  /** It promises neither the skipped events nor those of an accepted gap. */
  private CompletableFuture<?> awaitCurrent(Duration timeout) {
    var began = hosts.time();
    var acknowledged = events.all().filter(it -> it.isAcknowledged).toList();
    return ask(
        "A wait for all events",
        host -> view.readerOn(host).awaitCurrent(view.sources(), timeout),
        () -> mayBeRejected() || mayHaveGap(),
        done -> {
          if (view.filledAt.equals(CustomerEvents.NEVER) && view.rebuiltAt.compareTo(began) < 0) {
            view.filledAt = hosts.time();
          }
          acknowledged.stream()
              .filter(it -> !it.kind.isBad() && !mayLack(it))
              .forEach(it -> promise(it, began));
        });
  }

  private void promise(Event event, Duration began) {
    promised.merge(event, began, (one, other) -> one.compareTo(other) > 0 ? one : other);
  }

  /** Reads each table. */
  void read() {
    readSummaries();
    readLines();
  }

  private CompletableFuture<List<ViewRow<Summary>>> readSummaries() {
    var began = hosts.time();
    var required = new LinkedHashMap<>(promised);
    var erased = erasedAndForgotten();
    return ask(
        "A read of the summaries",
        host -> rowsOf(SUMMARIES.byKey(), host),
        this::mayRefuseRead,
        rows -> {
          var marks = marksInSummaries(rows);
          requireNoRows(erased, marks, "summaries");
          events.entities().forEach(it -> checkRow(it, marks.getOrDefault(it.id, List.of())));
          checkOrder(marks);
          required.forEach((event, since) -> requireIncluded(event, since, marks));
          events
              .all()
              .filter(it -> !partsInSummary(it).isEmpty() && has(marks, it, partsInSummary(it)))
              .forEach(it -> promise(it, began));
        });
  }

  private CompletableFuture<List<ViewRow<Mark>>> readLines() {
    var erased = erasedAndForgotten();
    return ask(
        "A read of the lines",
        host -> rowsOf(LINES.byKey(), host),
        this::mayRefuseRead,
        rows -> requireNoRows(erased, marksInLines(rows), "lines"));
  }

  private <R> CompletionStage<List<ViewRow<R>>> rowsOf(ViewQuery<R, ?> query, Host host) {
    return view.readerOn(host).page(query, PAGE_SIZE).thenApply(ViewPage::rows);
  }

  private static Map<String, List<Mark>> marksInSummaries(List<ViewRow<Summary>> rows) {
    var marks = new LinkedHashMap<String, List<Mark>>();
    rows.forEach(row -> marks.put(row.key(), row.value().marks()));
    return marks;
  }

  private static Map<String, List<Mark>> marksInLines(List<ViewRow<Mark>> rows) {
    var marks = new LinkedHashMap<String, List<Mark>>();
    for (var row : rows) {
      marks.computeIfAbsent(row.compoundKey().text(0), id -> new ArrayList<>()).add(row.value());
    }
    return marks;
  }

  private List<Entity> erasedAndForgotten() {
    return events.entities().stream().filter(it -> it.isErased() && it.isForgotten()).toList();
  }

  private void requireNoRows(List<Entity> erased, Map<String, List<Mark>> marks, String table) {
    for (var entity : erased) {
      require(!marks.containsKey(entity.id), "has %s of %s after its erasure", table, entity);
    }
  }

  /** A row has its events once and in order, and passes none without a reason. */
  private void checkRow(Entity entity, List<Mark> marks) {
    var found = marks.stream().map(Mark::label).toList();
    var expected = new ArrayList<String>();
    for (var event : entity.events) {
      for (var part : partsInSummary(event)) {
        var label = Mark.labelOf(event.number, part);
        if (found.contains(label) || !mayMiss(event)) {
          expected.add(label);
        }
      }
    }
    require(
        found.equals(expected.stream().limit(found.size()).toList()),
        "has %s for %s, but its events give %s",
        found,
        entity,
        expected);
  }

  private static List<String> partsInSummary(Event event) {
    var isLeftOut = event.kind.isBad() || event.kind.forgets() || event.kind == Kind.NOTE;
    return isLeftOut ? List.of() : event.kind.parts();
  }

  private static boolean has(Map<String, List<Mark>> marks, Event event, List<String> parts) {
    var found = marks.getOrDefault(event.entity.id, List.of()).stream().map(Mark::label).toList();
    return parts.stream().allMatch(part -> found.contains(Mark.labelOf(event.number, part)));
  }

  /** The instances take turns at the counter, and one instance has all types in commit order. */
  private void checkOrder(Map<String, List<Mark>> marks) {
    if (view.hasCounter) {
      var all = marks.values().stream().flatMap(List::stream).toList();
      assertThat(all.stream().map(Mark::position))
          .as("positions in %s", view)
          .doesNotHaveDuplicates();
      if (view.isOrdered) {
        assertThat(all.stream().sorted(comparingLong(Mark::position)).map(Mark::offset))
            .as("the offsets in the order in which %s has applied them", view)
            .isSorted();
      }
    }
  }

  private void requireIncluded(Event event, Duration since, Map<String, List<Mark>> marks) {
    var isLostInRebuild = since.compareTo(view.rebuiltAt) < 0 && mayLack(event);
    require(
        isLostInRebuild || includes(marks, event, partsInSummary(event)),
        "lacks %s, although a read or a wait has shown it before",
        event);
  }

  /**
   * Whether the rows of a table show the effect of an event, for which it should get some parts.
   */
  private static boolean includes(Map<String, List<Mark>> marks, Event event, List<String> parts) {
    if (event.entity.isForgotten() && !marks.containsKey(event.entity.id)) {
      return true;
    }
    return !event.kind.isBad() && !event.kind.forgets() && has(marks, event, parts);
  }

  // The audit.

  /**
   * Compares all tables and the status with the events. No fault, write, pause, rollout or rebuild
   * may be under way.
   *
   * @return false if the view is rejected or has missed events, which is a reason to hold up an
   *     erasure
   */
  boolean audit() {
    var isCurrent = load.resultOf(awaitCurrent(mayBeRejected() ? SHORT_WAIT : LONG_WAIT));
    if (isCurrent.isEmpty()) {
      awaitStandstill();
    }
    var summaries = load.resultOf(readSummaries());
    var status = status();
    if (isCurrent.isEmpty() && isRejected(status)) {
      // An unsupported source stops like a failing handler. A gap keeps slices from starting.
      require(
          !view.input.isSupported()
              || summaries.isEmpty()
              || lacking(marksInSummaries(summaries.get()), CustomerViewOracle::partsInSummary)
                  .isEmpty()
              || status.isIncomplete(),
          "gives a partial answer while an instance is rejected: %s",
          status);
      return false;
    }
    require(
        isCurrent.isPresent()
            || status.isIncomplete()
            || load.resultOf(awaitCurrent(LONG_WAIT)).isPresent(),
        "does not become current: %s",
        status);
    require(!status.isIncomplete() || mayHaveGap(), "is incomplete without a reason: %s", status);
    if (status.gap() == Gap.MISSED) {
      require(summaries.isEmpty(), "is read although it has missed events: %s", status);
      auditSkips(status);
      return false;
    }
    require(summaries.isPresent(), "runs, but can't be read: %s", status);
    require(status.gap() != Gap.UNKNOWN, "has an unknown gap: %s", status);
    auditTable(
        "summaries", marksInSummaries(summaries.get()), CustomerViewOracle::partsInSummary, status);
    auditSkips(status);
    var lacksLines = lacksLines(status);
    if (load.isUpgraded()) {
      require(!lacksLines || view.hasFirstRelease, "lacks lines without a reason: %s", status);
      if (!lacksLines) {
        var lines = marksInLines(load.resultOf(readLines()).orElseThrow());
        auditTable("lines", lines, this::partsInLines, status);
      }
      auditIndex(summaries.get());
    }
    return !lacksLines;
  }

  /** An instance that has lost a race also counts as failing, but has no lag. */
  private boolean isRejected(ProjectionStatus status) {
    return mayBeRejected()
        && status.instances().stream()
            .anyMatch(it -> it.state() == State.FAILING && !it.lagMillis().equals(Optional.of(0L)));
  }

  private void awaitStandstill() {
    var deadline = hosts.time().plus(LONG_WAIT);
    for (var status = status(); hasLag(status) && !isRejected(status); status = status()) {
      require(hosts.time().compareTo(deadline) < 0, "does not catch up: %s", status);
      hosts.runFor(Duration.ofSeconds(1));
    }
  }

  private static boolean hasLag(ProjectionStatus status) {
    return status.instances().stream().anyMatch(it -> !it.lagMillis().equals(Optional.of(0L)));
  }

  private static boolean lacksLines(ProjectionStatus status) {
    return status.view().stream()
        .flatMap(it -> it.tables().stream())
        .anyMatch(it -> it.name().equals(LINES.name()) && it.lacksEvents());
  }

  private List<String> partsInLines(Event event) {
    var isNote = event.kind == Kind.NOTE && view.input != Input.FILTERED;
    return isNote ? event.kind.parts() : partsInSummary(event);
  }

  private void auditTable(
      String table,
      Map<String, List<Mark>> marks,
      Function<Event, List<String>> partsOf,
      ProjectionStatus status) {
    for (var event : lacking(marks, partsOf)) {
      require(mayMiss(event), "lacks %s in its %s without a reason: %s", event, table, status);
      require(status.isIncomplete(), "lacks %s in its %s silently: %s", event, table, status);
    }
  }

  /** The events that a table lacks, apart from the skipped ones and those of ignored entities. */
  private List<Event> lacking(
      Map<String, List<Mark>> marks, Function<Event, List<String>> partsOf) {
    return events
        .all()
        .filter(it -> !it.kind.isBad() && !includes(marks, it, partsOf.apply(it)))
        .filter(it -> !mayIgnore(it.entity) || marks.containsKey(it.entity.id))
        .toList();
  }

  private void auditSkips(ProjectionStatus status) {
    var bad = events.all().filter(it -> it.kind.isBad()).toList();
    assertThat(status.skipped())
        .as("the skipped events of %s", view)
        .isBetween(bad.stream().filter(it -> !mayLack(it)).count(), (long) bad.size());
  }

  /** A query by the added index has all rows. It may fail only while a row breaks the index. */
  private void auditIndex(List<ViewRow<Summary>> summaries) {
    var deadline = hosts.time().plus(LONG_WAIT);
    var query = SUMMARIES.withIndex(CustomerView.SIZE).by(CustomerView.SIZE);
    while (true) {
      var rows = load.resultOf(ask("A query", host -> rowsOf(query, host), () -> true, all -> {}));
      if (rows.isPresent()) {
        assertThat(rows.get()).as("the index of %s", view).hasSameElementsAs(summaries);
        return;
      } else if (summaries.stream().map(ViewRow::value).anyMatch(CustomerView::breaksIndex)) {
        return;
      }
      require(hosts.time().compareTo(deadline) < 0, "does not fill its index: %s", status());
      hosts.runFor(Duration.ofSeconds(1));
    }
  }

  ProjectionStatus status() {
    var host = load.anyHost();
    var system = host.process().system();
    var status = host.request(() -> RaftStore.get(system).projections().status(view.name));
    hosts.await(host + " has the status of " + view, status::isDone);
    return status.join();
  }

  /**
   * Sends a call from any host, and checks its answer. The call may time out or meet an outage.
   *
   * @param mayRefuse whether an {@link IllegalStateException} would have a reason
   */
  private <R> CompletableFuture<R> ask(
      String call,
      Function<Host, CompletionStage<R>> send,
      BooleanSupplier mayRefuse,
      Consumer<R> check) {
    var host = load.anyHost();
    return host.request(() -> send.apply(host))
        .whenComplete((answer, failure) -> {
          try {
            if (failure == null) {
              check.accept(answer);
              return;
            }
            var cause = ExceptionCauses.unwrapped(failure);
            hosts.note(host.process(), () -> call + " in " + view + " fails: " + cause);
            require(
                cause instanceof TimeoutException
                    || cause instanceof RaftException && load.hasHadFaults()
                    || cause instanceof IllegalStateException && mayRefuse.getAsBoolean(),
                "fails a call without a reason. %s: %s",
                call,
                cause);
          } catch (AssertionError | RuntimeException e) {
            hosts.world().fail(e);
          }
        });
  }

  private void require(boolean holds, String problem, Object... arguments) {
    if (!holds) {
      throw new AssertionError("The " + view + " " + problem.formatted(arguments) + ".");
    }
  }
}
