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
 * The read side of the ticket office demo: a projection that counts the sales and cancellations of
 * each show. The counts are kept in a view, here a single table, which the nodes store and
 * replicate alongside the events. One node runs the projection, and any node can read the view.
 *
 * <p>Because the projection only increments counters, a skipped or repeated event would be visible
 * as a wrong count. This class is thread-safe.
 */
final class SalesProjection {
  private static final String TYPE = TicketOffice.KEY.name();
  private static final int LAST_SLICE = 1023;
  private static final View<Row> SALES = View.of("sales", Row.class);

  private final ActorSystem<?> system;

  /**
   * The row of the view for one show.
   *
   * @param sold the number of sales, including sales that were cancelled later
   */
  record Row(String show, long sold, long cancelled) implements CborSerializable {
    private Row plus(Row other) {
      return new Row(show, sold + other.sold, cancelled + other.cancelled);
    }
  }

  SalesProjection(ActorSystem<?> system) {
    this.system = system;
  }

  /**
   * Registers the projection with {@code ShardedDaemonProcess}, so that the cluster may run the
   * projection on this node.
   */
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

  /**
   * Reads all rows of the view. A show has a row once the projection has processed at least one of
   * the show's events.
   */
  CompletionStage<List<Row>> table() {
    return ViewReader.of(system, SALES).stream(SALES.byKey())
        .map(ViewRow::value)
        .runWith(Sink.seq(), system);
  }

  /**
   * Returns a query that reads the current events of all shows directly from the journal, bypassing
   * the view. Each event is paired with the name of its show.
   */
  Source<Pair<String, Event>, NotUsed> storedEvents() {
    return PersistenceQuery.get(system)
        .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier())
        .<Event>currentEventsBySlices(TYPE, 0, LAST_SLICE, Offset.noOffset())
        .map(stored ->
            Pair.create(PersistenceId.extractEntityId(stored.persistenceId()), stored.event()));
  }
}
