package io.pekkoraft.model;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.RaftException;
import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.model.Entity.Event;
import io.pekkoraft.model.Entity.Type;
import io.pekkoraft.model.History.Stored;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.store.javadsl.RaftStore;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Checks that the view with the {@link Trail} rows, which lists the events of each sensor entity,
 * matches the {@link Model}. The checks run while no client writes.
 */
record TrailChecks(Nodes nodes, Model model) {
  private static final Duration WAIT = Duration.ofSeconds(10);

  /**
   * Requires that the view has all events that were ever acknowledged, apart from the skipped ones.
   * It may lack what the operator has given up, and must then say so.
   */
  void all() throws Exception {
    nodes.ask(node -> await(reader(node).awaitCurrent(Set.of(Type.SENSOR.name()), WAIT)));
    var lacksEvents = false;
    for (var history : model.histories(Type.SENSOR)) {
      var row = row(history);
      requireAll(history, row);
      lacksEvents |= row.serials().size() < applied(history).size();
    }
    var status = status();
    assertThat(status.isIncomplete())
        .as("whether the view is called incomplete in %s", status)
        .isIn(lacksEvents, model.hasGivenUpEvents());
    var bad =
        model.histories(Type.SENSOR).stream()
            .flatMap(history -> history.eventsWithDeleted().stream())
            .filter(it -> Trail.isSkipped((Event) it.event()))
            .toList();
    assertThat(status.skipped())
        .as("the number of skipped events")
        .isBetween(bad.stream().filter(it -> !model.isGivenUp(it)).count(), (long) bad.size());
  }

  /** Requires that a read which has waited for the last event of a sensor has all its events. */
  void lastWrite(History history) throws Exception {
    var id = history.entity().persistenceId();
    var events = applied(history);
    var last = events.get(events.size() - 1).sequenceNr();
    nodes.ask(node -> awaitEvent(reader(node), id, last));
    requireAll(history, row(history));
  }

  /** A view with an accepted gap can't promise the earlier events of a sensor, and says so. */
  private Done awaitEvent(ViewReader<Trail> reader, String id, long sequenceNr) throws Exception {
    try {
      return await(reader.awaitEvent(id, sequenceNr, WAIT));
    } catch (ExecutionException e) {
      if (model.hasGivenUpEvents() && e.getMessage().contains("Use awaitCurrent")) {
        return await(reader.awaitCurrent(Set.of(Type.SENSOR.name()), WAIT));
      }
      throw e;
    }
  }

  /** Requires that a row, which may be behind, has only events of its sensor, once and in order. */
  void hasNoOtherEvents(History history) throws Exception {
    var row = row(history);
    var all = serialsOf(applied(history));
    assertThat(row.serials())
        .as("the row of %s", history.entity())
        .isEqualTo(all.stream().filter(row.serials()::contains).toList());
  }

  private void requireAll(History history, Trail row) {
    var expected =
        applied(history).stream()
            .filter(it -> !model.isGivenUp(it) || row.serials().contains(serialOf(it)))
            .toList();
    assertThat(row.serials()).as("the row of %s", history.entity()).isEqualTo(serialsOf(expected));
    assertThat(row.versions()).as("the releases that have written %s", history.entity()).isSorted();
  }

  private static List<Stored> applied(History history) {
    return history.eventsWithDeleted().stream()
        .filter(it -> !Trail.isSkipped((Event) it.event()))
        .toList();
  }

  private static List<Long> serialsOf(List<Stored> events) {
    return events.stream().map(TrailChecks::serialOf).toList();
  }

  private static long serialOf(Stored event) {
    return ((Event) event.event()).serial();
  }

  /** Only a cluster that does not answer may fail a query, and not a rebuild or a deployment. */
  private Trail row(History history) throws Exception {
    Optional<Trail> row =
        nodes.ask(node -> {
          try {
            return await(reader(node).get(history.entity().persistenceId()));
          } catch (ExecutionException e) {
            assertThat(e).as("the failure of a query").hasCauseInstanceOf(RaftException.class);
            throw e;
          }
        });
    return row.orElse(Trail.EMPTY);
  }

  ProjectionStatus status() throws Exception {
    return nodes.ask(node -> await(RaftStore.get(node).projections().status(Trail.NAME)));
  }

  private ViewReader<Trail> reader(ActorSystem<?> node) {
    return ViewReader.of(node, nodes.releaseOn(node).view());
  }
}
