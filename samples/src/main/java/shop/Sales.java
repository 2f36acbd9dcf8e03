package shop;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewIndex;
import io.pekkoraft.projection.ViewKey;
import io.pekkoraft.projection.ViewRow;
import io.pekkoraft.projection.ViewTable;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ShardedProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;

/**
 * The units sold of each product, in a view that the nodes store beside the events. The rows and
 * the projection's offset change in one commit, so each sale counts once, even if a node dies. Any
 * node reads the view. It lacks the sales that the projection has not reached yet.
 */
public final class Sales {
  /** A row of the view's unnamed table. Its key is the product. */
  public record Total(String product, long units) implements CborSerializable {
    Total plus(int sold) {
      return new Total(product, units + sold);
    }
  }

  public static final ViewIndex<Total, Number> UNITS = ViewIndex.number("units", Total::units);

  /** The units of each product on each day. Its compound key sorts the days of a product. */
  static final ViewTable<Long> DAYS =
      ViewTable.of("days", Long.class).withKey(String.class, Instant.class);

  public static final View<Total> SALES =
      View.of("sales", Total.class).withIndex(UNITS).withTable(DAYS);

  private static final int MAX_BESTSELLERS = 100;
  private static final int MAX_DAYS = 30;

  private final ActorSystem<?> system;
  private final ViewReader<Total> reader;

  public Sales(ActorSystem<?> system) {
    this.system = system;
    this.reader = ViewReader.of(system, SALES);
  }

  /** Each node calls this. A rolling deployment may change the number of instances. */
  void startProjection(int instances) {
    ShardedProjection.init(system, SALES.name(), instances, this::projection);
  }

  /** The handler may be called again for an event, so it changes only rows. */
  Projection<EventEnvelope<Product.Event>> projection(ProjectionId id, int minSlice, int maxSlice) {
    return RaftProjection.exactlyOnce(
        id,
        EventSourcedProvider.eventsBySlices(
            system, RaftReadJournal.Identifier(), Product.KEY.name(), minSlice, maxSlice),
        SALES,
        (rows, envelope) -> {
          if (envelope.event() instanceof Product.Sold sold) {
            var product = PersistenceId.extractEntityId(envelope.persistenceId());
            rows.update(product, new Total(product, 0), total -> total.plus(sold.units()));
            var day = Instant.ofEpochMilli(envelope.timestamp()).truncatedTo(ChronoUnit.DAYS);
            rows.table(DAYS).update(ViewKey.of(product, day), 0L, units -> units + sold.units());
          }
        });
  }

  /** The units of all products that have sales. A large shop would read them in pages. */
  public CompletionStage<Map<String, Long>> sold() {
    return collect(reader.stream(SALES.byKey()))
        .thenApply(
            totals -> {
              var sold = new TreeMap<String, Long>();
              totals.forEach(total -> sold.put(total.product(), total.units()));
              return sold;
            });
  }

  /** Looks up to 100 products up in the index on their units, the best first. */
  public CompletionStage<List<Total>> bestsellers(long minUnits) {
    var bestsellers = reader.stream(SALES.by(UNITS).atLeast(minUnits).descending());
    return collect(bestsellers.take(MAX_BESTSELLERS));
  }

  /** The units of a product on its last 30 days with sales, by their dates in UTC. */
  public CompletionStage<Map<String, Long>> days(String product) {
    return reader
        .page(DAYS.byKey().within(product).descending(), MAX_DAYS)
        .thenApply(
            page -> {
              var days = new LinkedHashMap<String, Long>();
              for (var row : page.rows()) {
                var date = LocalDate.ofInstant(row.compoundKey().instant(1), ZoneOffset.UTC);
                days.put(date.toString(), row.value());
              }
              return days;
            });
  }

  private CompletionStage<List<Total>> collect(Source<ViewRow<Total>, ?> rows) {
    return rows.map(ViewRow::value).runWith(Sink.seq(), system);
  }
}
