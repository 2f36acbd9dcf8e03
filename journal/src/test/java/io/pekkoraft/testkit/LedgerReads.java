package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.RaftException;
import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.admin.ProjectionStatus.Gap;
import io.pekkoraft.admin.ProjectionStatus.State;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.EventRequest.Replay;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewQuery;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.testkit.Ledger.Ref;
import io.pekkoraft.testkit.LedgerHistory.Event;
import io.pekkoraft.testkit.LedgerOracle.Build;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Reads the view and the projection status of a {@link LedgerLoad} from random hosts, and compares
 * each response with what was known before the request was sent. A request may fail only if the
 * scenario injects faults.
 */
final class LedgerReads {
  private static final int ROWS_PER_PAGE = 9;
  private static final Duration LONGEST_WAIT = Duration.ofSeconds(3);

  private final LedgerLoad load;
  private final Hosts hosts;
  private final LedgerOracle oracle;
  private final LedgerHistory history;
  private boolean expectsDelays;
  private boolean expectsFaults;

  LedgerReads(LedgerLoad load) {
    this.load = load;
    this.hosts = load.hosts;
    this.oracle = load.oracle;
    this.history = load.history;
  }

  /** Until this call, each wait must end in time. */
  void expectDelays() {
    expectsDelays = true;
  }

  void expectFaults() {
    expectDelays();
    expectsFaults = true;
  }

  void any() {
    hosts.anyOf(List.<Runnable>of(this::rows, this::ownWrite, this::current, this::status)).run();
  }

  // The view.

  /** A read has all that the view had before, also while it is rebuilt or its release changes. */
  private void rows() {
    var served = oracle.served();
    var before = List.copyOf(served.handled.keySet());
    readRows(rows -> requireAll("A read of the view", before, rows, served));
  }

  /** A read on any host has the event that it has waited for, and the entity's earlier ones. */
  private void ownWrite() {
    load.write()
        .thenAccept(event ->
            readAfter(
                reader -> reader.awaitEvent(event.id(), event.number(), LONGEST_WAIT),
                history.upTo(event).toList(),
                Optional.of(history.get(event))));
  }

  private void current() {
    readAfter(
        reader -> reader.awaitCurrent(List.of(Ledger.TYPE), LONGEST_WAIT),
        history.acknowledged(),
        Optional.empty());
  }

  /**
   * @param awaited the wait must fail if the view does not get this event, or skips an earlier one
   */
  private void readAfter(
      Function<ViewReader<Ledger>, CompletionStage<?>> wait,
      List<Event> events,
      Optional<Event> awaited) {
    var served = oracle.served();
    ask(
        "A wait",
        host ->
            wait.apply(reader(host))
                .thenApply(done -> true)
                .exceptionallyCompose(failure -> excused(failure, served, awaited)),
        hasWaited -> {
          if (hasWaited) {
            var builds = oracle.since(served);
            awaited.ifPresent(event ->
                assertThat(builds)
                    .withFailMessage("A wait has ended without %s or an earlier event.", event)
                    .anyMatch(it ->
                        (it.hasApplied(event) || it.ignored.contains(event))
                            && !hasSkippedUpTo(event, it)));
            readRows(rows -> requireAll("A read that has waited", events, rows, served));
          }
        });
  }

  /**
   * A wait may time out while the view is held up, and is refused if the view may lack the event.
   */
  private CompletionStage<Boolean> excused(
      Throwable failure, Build served, Optional<Event> awaited) {
    var cause = ExceptionCauses.unwrapped(failure);
    var mayLack =
        oracle.since(served).stream()
            .anyMatch(it ->
                !it.endangered.isEmpty()
                    || awaited.filter(event -> hasSkippedUpTo(event, it)).isPresent());
    return cause instanceof TimeoutException && expectsDelays
            || cause instanceof IllegalStateException && mayLack
        ? CompletableFuture.completedStage(false)
        : CompletableFuture.failedStage(failure);
  }

  private boolean hasSkippedUpTo(Event event, Build build) {
    return history.upTo(event.ref).anyMatch(build.skipped::contains);
  }

  private void readRows(Consumer<Map<String, Ledger>> check) {
    var served = oracle.served();
    ask(
        "A read of the view",
        host ->
            pages(host, viewOn(host).byKey(), new TreeMap<>())
                .thenApply(Optional::of)
                .exceptionallyCompose(failure ->
                    isRefusedForGap(failure, served)
                        ? CompletableFuture.completedStage(Optional.empty())
                        : CompletableFuture.failedStage(failure)),
        rows -> rows.ifPresent(check));
  }

  private boolean isRefusedForGap(Throwable failure, Build served) {
    return ExceptionCauses.unwrapped(failure) instanceof IllegalStateException refusal
        && refusal.getMessage().contains("has missed events")
        && oracle.since(served).stream().anyMatch(it -> !it.endangered.isEmpty());
  }

  private CompletionStage<Map<String, Ledger>> pages(
      Host host, ViewQuery<Ledger, ?> query, Map<String, Ledger> rows) {
    return reader(host)
        .page(query, ROWS_PER_PAGE)
        .thenCompose(page -> {
          page.rows().forEach(row -> rows.put(row.key(), row.value()));
          return page.nextPageToken()
              .map(token -> pages(host, query.after(token), rows))
              .orElse(CompletableFuture.completedStage(rows));
        });
  }

  /** An event may be absent only if a generation has skipped it or could not get it. */
  private void requireAll(
      String read, Collection<Event> events, Map<String, Ledger> rows, Build served) {
    var builds = oracle.since(served);
    for (var event : events) {
      if (!rows.getOrDefault(event.ref.id(), Ledger.EMPTY).numbers().contains(event.ref.number())
          && builds.stream()
              .noneMatch(it ->
                  it.skipped.contains(event)
                      || it.endangered.contains(event)
                      || it.ignored.contains(event))) {
        throw new AssertionError(read + " lacks " + event + ".");
      }
    }
  }

  private View<Ledger> viewOn(Host host) {
    return load.deployment.releaseOn(host).view;
  }

  private ViewReader<Ledger> reader(Host host) {
    return ViewReader.of(host.process().system(), viewOn(host));
  }

  // The status.

  /** A lag of 0 means caught up. The view is called incomplete if it is, and only with a cause. */
  CompletableFuture<ProjectionStatus> status() {
    var served = oracle.served();
    var hadHole = served.hasHole;
    var acknowledged = history.acknowledged();
    return ask(
        "A status",
        host -> statusOn(host, Ledger.NAME),
        status -> {
          if (hasNoLag(status)) {
            assertThat(acknowledged.stream().filter(oracle.served()::awaits))
                .as("what the view lacks although %s", status)
                .isEmpty();
          }
          if (status.isIncomplete()) {
            assertThat(oracle.since(served))
                .withFailMessage("The view is called incomplete without a cause: %s", status)
                .anyMatch(it -> !it.endangered.isEmpty());
          } else {
            assertThat(hadHole && served == oracle.served() && status.gap() != Gap.UNKNOWN)
                .withFailMessage("The view has missed events, but %s", status)
                .isFalse();
          }
        });
  }

  private static CompletionStage<ProjectionStatus> statusOn(Host host, String name) {
    return RaftStore.get(host.process().system()).projections().status(name);
  }

  private static boolean hasNoLag(ProjectionStatus status) {
    return status.instances().stream().allMatch(it -> it.lagMillis().equals(Optional.of(0L)));
  }

  // Events.

  /** Neither a recovery nor a query has an event whose deletion was acknowledged before. */
  void events(String id) {
    var deleted = history.all().filter(it -> it.deletedAt != null).map(it -> it.ref).toList();
    Consumer<List<Ref>> check =
        found ->
            assertThat(found.stream().filter(deleted::contains)).as("deleted events").isEmpty();
    ask(
        "A recovery",
        host -> host.ask(new Replay(id, 1, Long.MAX_VALUE, Long.MAX_VALUE)),
        page ->
            check.accept(page.events().stream().map(it -> new Ref(id, it.sequenceNr())).toList()));
    ask(
        "A query",
        host -> {
          var system = host.process().system();
          return anyQuery(system, id).runWith(Sink.<Ref>seq(), system);
        },
        check);
  }

  private Source<Ref, NotUsed> anyQuery(ActorSystem<?> system, String id) {
    var journal =
        PersistenceQuery.get(system)
            .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier());
    var start = Offset.noOffset();
    var last = Slices.COUNT - 1;
    var aWhile = Duration.ofMillis(200);
    return switch (hosts.random().nextInt(6)) {
      case 0 -> refs(journal.currentEventsByPersistenceId(id, 0, Long.MAX_VALUE));
      case 1 -> refs(journal.eventsByPersistenceId(id, 0, Long.MAX_VALUE)).takeWithin(aWhile);
      case 2 -> refs(journal.currentEventsByTag(Ledger.TAG, start));
      case 3 -> refs(journal.eventsByTag(Ledger.TAG, start)).takeWithin(aWhile);
      case 4 -> refsBySlices(journal.currentEventsBySlices(Ledger.TYPE, 0, last, start));
      default ->
          refsBySlices(journal.eventsBySlices(Ledger.TYPE, 0, last, start)).takeWithin(aWhile);
    };
  }

  private static Source<Ref, NotUsed> refs(Source<EventEnvelope, NotUsed> events) {
    return events.map(it -> new Ref(it.persistenceId(), it.sequenceNr()));
  }

  private static Source<Ref, NotUsed> refsBySlices(
      Source<org.apache.pekko.persistence.query.typed.EventEnvelope<String>, NotUsed> events) {
    return events.map(it -> new Ref(it.persistenceId(), it.sequenceNr()));
  }

  // The end.

  /** When all has caught up, each host has the rows of the oracle, and a status that fits them. */
  void finish() {
    var served = oracle.served();
    if (!served.endangered.isEmpty()) {
      var host = load.anyHost();
      var admin = RaftStore.get(host.process().system()).projections();
      var accepted = host.request(() -> admin.acceptGap(Ledger.NAME));
      hosts.await("the operator has accepted any gap", accepted::isDone);
      accepted.join();
    }
    for (var host : hosts.all()) {
      for (var query : List.of(viewOn(host).byKey(), viewOn(host).by(Ledger.SIZE))) {
        var rows = host.request(() -> pages(host, query, new TreeMap<>()));
        hosts.await(host + " has read the view", rows::isDone);
        assertThat(rows.join()).as("the rows on %s", host).isEqualTo(served.rows);
      }
    }
    requireStatus(Ledger.NAME, served.lacksRemoved(), !served.endangered.isEmpty());
    requireStatus(
        PublisherOracle.NAME, load.publisher.lacksRemoved(), load.publisher.mayBeIncomplete());
  }

  private void requireStatus(String name, boolean isIncomplete, boolean mayBeIncomplete) {
    hosts.runFor(Duration.ofSeconds(2)); // Instances save their offsets, and follow each order.
    var host = load.anyHost();
    var answer = host.request(() -> statusOn(host, name));
    hosts.await(host + " has the status", answer::isDone);
    var status = answer.join();
    // An instance that has lost a race counts as failing until its next event.
    assertThat(status.state()).as("%s", status).isIn(State.RUNNING, State.FAILING);
    assertThat(status.instances()).as("%s", status).hasSize(load.deployment.instances());
    assertThat(hasNoLag(status)).as("whether there is no lag in %s", status).isTrue();
    assertThat(status.isIncomplete())
        .as("whether it is called incomplete in %s", status)
        .isIn(isIncomplete, mayBeIncomplete);
  }

  private <R> CompletableFuture<R> ask(
      String question, Function<Host, CompletionStage<R>> send, Consumer<R> check) {
    var host = load.anyHost();
    return host.request(() -> send.apply(host))
        .whenComplete((answer, failure) -> {
          try {
            if (failure == null) {
              check.accept(answer);
            } else if (!(expectsFaults
                && ExceptionCauses.unwrapped(failure) instanceof RaftException)) {
              throw new AssertionError(
                  question + " on " + host + " has failed: " + failure, failure);
            }
          } catch (AssertionError | RuntimeException e) {
            hosts.world().fail(e);
          }
        });
  }
}
