package io.pekkoraft.tool.demo;

import io.pekkoraft.tool.demo.TicketOffice.Event;
import io.pekkoraft.tool.demo.TicketOffice.SeatCancelled;
import io.pekkoraft.tool.demo.TicketOffice.SeatSold;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Records the sales that the ticket office demo has confirmed to its customers. The ledger is kept
 * in memory outside the cluster's nodes, so killing a node does not affect it. After a failover, an
 * {@linkplain #audit audit} compares the journal with the ledger to look for lost sales and for
 * seats that were sold twice.
 *
 * <p>Times are in milliseconds since 1970. This class is thread-safe.
 */
final class SalesLedger {
  /**
   * The maximum number of sales that the ledger keeps, which bounds its memory use. Beyond this
   * number, the oldest sales are discarded. The simulated customers need over an hour to make this
   * many sales.
   */
  private static final int MAX_SALES = 100_000;

  private static final int MAX_SECONDS = 60;

  private final Set<Sale> sales = new LinkedHashSet<>();
  private final Map<String, Long> lastRequestByShow = new HashMap<>();
  private final SortedMap<Long, Integer> salesBySecond = new TreeMap<>();
  private long confirmed;

  record Sale(String show, String seat, String customer) {}

  /**
   * The result of comparing the ledger with the journal.
   *
   * @param checked the number of confirmed sales that were searched for in the journal
   * @param missing the number of those sales that are missing from the journal
   * @param soldTwice the number of events in the journal that sell a seat that was not free
   */
  record Audit(int checked, int missing, int soldTwice) {}

  /** Records a confirmed sale. If the ledger already contains the sale, the call has no effect. */
  synchronized void confirm(Sale sale, long requestedAt, long confirmedAt) {
    if (!sales.add(sale)) {
      return;
    }
    if (sales.size() > MAX_SALES) {
      sales.remove(sales.iterator().next());
    }
    confirmed++;
    if (Customers.SHOWS.contains(sale.show())) {
      lastRequestByShow.merge(sale.show(), requestedAt, Math::max);
    }
    var second = confirmedAt / 1000;
    salesBySecond.merge(second, 1, Integer::sum);
    salesBySecond.headMap(second - MAX_SECONDS).clear();
  }

  synchronized long confirmed() {
    return confirmed;
  }

  /**
   * Returns the numbers of sales by second, for the minute up to and including the most recent
   * sale. The keys are seconds since 1970.
   */
  synchronized Map<Long, Integer> salesBySecond() {
    return Map.copyOf(salesBySecond);
  }

  /**
   * Returns true if, for each of the {@link Customers#SHOWS}, the ledger has recorded a sale that
   * was requested after the given time.
   */
  synchronized boolean allShowsSoldAfter(long time) {
    return Customers.SHOWS.stream()
        .allMatch(show -> lastRequestByShow.getOrDefault(show, time) > time);
  }

  /**
   * Checks that the journal contains the sales that are in the ledger at the time of the call, and
   * that no seat was sold twice.
   *
   * @param journal starts a query that returns all stored events, each paired with the name of its
   *     show
   */
  CompletionStage<Audit> audit(
      Supplier<Source<Pair<String, Event>, NotUsed>> journal, ActorSystem<?> system) {
    // Copy the sales before starting the query, because the query is only guaranteed to return the
    // events that were confirmed before it started.
    var comparison = new Comparison(copyOfSales());
    return journal
        .get()
        .runForeach(stored -> comparison.read(stored.first(), stored.second()), system)
        .thenApply(done -> comparison.result());
  }

  private synchronized Set<Sale> copyOfSales() {
    return new HashSet<>(sales);
  }

  private static final class Comparison {
    private final int checked;
    private final Set<Sale> notFound;
    private final Map<String, Set<String>> takenSeatsByShow = new HashMap<>();
    private int soldTwice;

    Comparison(Set<Sale> sales) {
      checked = sales.size();
      notFound = sales;
    }

    void read(String show, Event event) {
      var taken = takenSeatsByShow.computeIfAbsent(show, name -> new HashSet<>());
      if (event instanceof SeatSold sold) {
        notFound.remove(new Sale(show, sold.seat(), sold.customer()));
        if (!taken.add(sold.seat())) {
          soldTwice++;
        }
      } else if (event instanceof SeatCancelled cancelled) {
        taken.remove(cancelled.seat());
      }
    }

    Audit result() {
      return new Audit(checked, notFound.size(), soldTwice);
    }
  }
}
