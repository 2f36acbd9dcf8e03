package io.pekkoraft.bench.application;

import io.pekkoraft.bench.application.Account.Deposited;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.eventsourced.EventEnvelope;

/** Keeps views in which each deposit raises one of {@link #ROWS} counters. */
interface ViewStore {
  int ROWS = 100_000;

  /** The name of the view of {@link EverydayBenchmark}, which has the balance of each account. */
  String BALANCES = "balances";

  /** How a projection commits. */
  enum Mode {
    EXACTLY_ONCE("exactlyOnce"),
    GROUPED("groupedWithin(500)"),
    GROUPED_TUNED("groupedWithin(500), tuned query"),
    BATCHED_TUNED("groupedWithin(500), tuned query, JDBC batch");

    final String label;

    Mode(String label) {
      this.label = label;
    }

    /** Those of a backend. A view in the event store needs no groups. */
    static List<Mode> of(Backend backend) {
      return backend.isRaft() ? List.of(EXACTLY_ONCE) : List.of(values());
    }
  }

  /** The row of a deposit, which is random because the memo is. */
  static String keyOf(Deposited deposit) {
    return "row-" + Math.floorMod(deposit.memo().hashCode(), ROWS);
  }

  /** The id of the read journal with default settings. */
  String readJournal();

  /** Creates the view if it is new. The projection continues at the view's offset. */
  Projection<EventEnvelope<Deposited>> projection(String view, Mode mode) throws SQLException;

  /** A counter; 0 if it has no row. */
  CompletionStage<Long> read(String view, String key);

  Map<String, Long> readAll(String view) throws SQLException;

  /** Starts the projection of {@link #BALANCES}, which runs until the node stops. */
  void startBalances() throws SQLException;

  long sumOfBalances() throws SQLException;
}
