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
 * The sales that were confirmed to customers. The ledger lies outside the cluster, so no kill
 * affects it, and an audit can compare the journal with it. Times are milliseconds since 1970.
 * Thread-safe.
 */
final class SalesLedger {
  /** Limits the memory. The simulated customers need over an hour for this many sales. */
  private static final int MAX_SALES = 100_000;

  private static final int MAX_SECONDS = 60;

  private final Set<Sale> sales = new LinkedHashSet<>();
  private final Map<String, Long> lastRequestByShow = new HashMap<>();
  private final SortedMap<Long, Integer> salesBySecond = new TreeMap<>();
  private long confirmed;

  record Sale(String show, String seat, String customer) {}

  /**
   * The result of a comparison with the journal.
   *
   * @param checked the number of confirmed sales that were searched for
   * @param missing how many of them the journal lacks
   * @param soldTwice the number of stored sales of a seat that was not free
   */
  record Audit(int checked, int missing, int soldTwice) {}

  /** Records a sale. A repeated confirmation counts once. */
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

  /** The numbers of sales in the last minute, by second since 1970. */
  synchronized Map<Long, Integer> salesBySecond() {
    return Map.copyOf(salesBySecond);
  }

  /**
   * Whether each of {@link Customers#SHOWS} has confirmed a sale that was requested after a time.
   */
  synchronized boolean allShowsSoldAfter(long time) {
    return Customers.SHOWS.stream()
        .allMatch(show -> lastRequestByShow.getOrDefault(show, time) > time);
  }

  /**
   * Searches the journal for the sales that are confirmed now.
   *
   * @param journal starts a query for all stored events, each with the name of its show
   */
  CompletionStage<Audit> audit(
      Supplier<Source<Pair<String, Event>, NotUsed>> journal, ActorSystem<?> system) {
    // The copy comes first: a query has only the events that were confirmed before it began.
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
