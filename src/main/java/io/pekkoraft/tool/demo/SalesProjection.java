package io.pekkoraft.tool.demo;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewRow;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.projection.javadsl.ViewTransaction;
import io.pekkoraft.tool.demo.TicketOffice.Event;
import io.pekkoraft.tool.demo.TicketOffice.SeatSold;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.sharding.typed.javadsl.ShardedDaemonProcess;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;

/**
 * The read side of the ticket office: a view with the sales of each show, which the nodes store
 * beside the events. One node runs the projection, and any node reads the view. It only counts, so
 * a skipped or repeated event would show in the view. Thread-safe.
 */
final class SalesProjection {
  private static final String TYPE = TicketOffice.KEY.name();
  private static final int LAST_SLICE = 1023;
  private static final View<Row> SALES = View.of("sales", Row.class);

  private final ActorSystem<?> system;

  /**
   * @param sold the number of sales, including those that were cancelled later
   */
  record Row(String show, long sold, long cancelled) implements CborSerializable {
    private Row plus(Row other) {
      return new Row(show, sold + other.sold, cancelled + other.cancelled);
    }
  }

  SalesProjection(ActorSystem<?> system) {
    this.system = system;
  }

  /** Lets the cluster run the projection on this node. */
  static SalesProjection start(ActorSystem<?> system) {
    var sales = new SalesProjection(system);
    ShardedDaemonProcess.get(system)
        .init(
            ProjectionBehavior.Command.class,
            SALES.name(),
            1,
            number -> ProjectionBehavior.create(sales.projection()),
            ProjectionBehavior.stopMessage());
    return sales;
  }

  private Projection<EventEnvelope<Event>> projection() {
    return RaftProjection.exactlyOnce(
        ProjectionId.of(SALES.name(), "0-" + LAST_SLICE),
        EventSourcedProvider.eventsBySlices(
            system, RaftReadJournal.Identifier(), TYPE, 0, LAST_SLICE),
        SALES,
        SalesProjection::count);
  }

  private static void count(ViewTransaction<Row> rows, EventEnvelope<Event> envelope) {
    var show = PersistenceId.extractEntityId(envelope.persistenceId());
    var change = envelope.event() instanceof SeatSold ? new Row(show, 1, 0) : new Row(show, 0, 1);
    rows.update(show, new Row(show, 0, 0), change::plus);
  }

  /** Reads a row for each show whose events the projection has reached. */
  CompletionStage<List<Row>> table() {
    return ViewReader.of(system, SALES).stream(SALES.byKey())
        .map(ViewRow::value)
        .runWith(Sink.seq(), system);
  }

  /** Reads all events of all shows from the journal anew, each with the name of its show. */
  Source<Pair<String, Event>, NotUsed> storedEvents() {
    return PersistenceQuery.get(system)
        .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier())
        .<Event>currentEventsBySlices(TYPE, 0, LAST_SLICE, Offset.noOffset())
        .map(
            stored ->
                Pair.create(PersistenceId.extractEntityId(stored.persistenceId()), stored.event()));
  }
}
