package io.pekkoraft.tool.demo;

import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.tool.demo.TicketOffice.Event;
import io.pekkoraft.tool.demo.TicketOffice.SeatSold;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.stream.RestartSettings;
import org.apache.pekko.stream.javadsl.RestartSource;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/**
 * The read side of the ticket office: a table of the sales of all shows, which one node folds from
 * their events in memory. It only counts, so a skipped or repeated event would show in the table.
 * Thread-safe.
 */
final class SalesProjection {
  private static final String TYPE = TicketOffice.KEY.name();
  private static final int LAST_SLICE = 1023;
  private static final RestartSettings RESTART =
      RestartSettings.create(Duration.ofSeconds(1), Duration.ofSeconds(10), 0.2);

  private final ActorSystem<?> system;
  private final Map<String, Row> rowsByPersistenceId = new TreeMap<>();
  private Offset offset = Offset.noOffset();
  private @Nullable CompletionStage<Done> caughtUp;

  /**
   * @param sold the number of sales, including those that were cancelled later
   */
  record Row(String show, long sold, long cancelled) {
    private Row plus(Row other) {
      return new Row(show, sold + other.sold, cancelled + other.cancelled);
    }
  }

  SalesProjection(ActorSystem<?> system) {
    this.system = system;
  }

  /**
   * Returns a row for each show that has events. The first call starts the projection. No call
   * completes before the events that were stored at that time are counted.
   */
  synchronized CompletionStage<List<Row>> table() {
    if (caughtUp == null) {
      caughtUp = follow();
    }
    return caughtUp.thenApply(done -> rows());
  }

  /** Reads all events of all shows from the journal anew, each with the name of its show. */
  Source<Pair<String, Event>, NotUsed> storedEvents() {
    return journal()
        .<Event>currentEventsBySlices(TYPE, 0, LAST_SLICE, Offset.noOffset())
        .map(
            stored ->
                Pair.create(PersistenceId.extractEntityId(stored.persistenceId()), stored.event()));
  }

  private RaftReadJournal journal() {
    return PersistenceQuery.get(system)
        .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier());
  }

  /** Completes when the stored events are counted, and then goes on with new events. */
  private CompletionStage<Done> follow() {
    var journal = journal();
    var stored = run(from -> journal.currentEventsBySlices(TYPE, 0, LAST_SLICE, from));
    stored.thenRun(() -> run(from -> journal.eventsBySlices(TYPE, 0, LAST_SLICE, from)));
    return stored;
  }

  private CompletionStage<Done> run(Function<Offset, Source<EventEnvelope<Event>, NotUsed>> query) {
    return RestartSource.onFailuresWithBackoff(
            RESTART, () -> query.apply(offset()).map(envelope -> count(envelope)))
        .run(system);
  }

  private synchronized Row count(EventEnvelope<Event> envelope) {
    var show = PersistenceId.extractEntityId(envelope.persistenceId());
    var change = envelope.event() instanceof SeatSold ? new Row(show, 1, 0) : new Row(show, 0, 1);
    offset = envelope.offset();
    return rowsByPersistenceId.merge(envelope.persistenceId(), change, Row::plus);
  }

  private synchronized Offset offset() {
    return offset;
  }

  private synchronized List<Row> rows() {
    return List.copyOf(rowsByPersistenceId.values());
  }
}
