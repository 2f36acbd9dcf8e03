package io.pekkoraft.process;

import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.pekkoraft.internal.core.common.util.Slices;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import shop.Sales.Total;

/**
 * Generates load on a {@link ShopCluster}, with at least one client for each Raft group of the
 * event store. Each client sells its own product, one unit at a time, through randomly chosen
 * nodes. Each reply shows how many units have been sold, so it immediately reveals a lost or
 * duplicated write.
 */
final class Load implements AutoCloseable {
  /** Sales are counted modulo this number, so a delivery may be repeated after a timeout. */
  private static final int DELIVERY = 1_000_000_000;

  /** Leaves most of a small machine to the nodes that start. */
  private static final int PAUSE_MILLIS = 500;

  /** Enough that most nodes have the shard of a product. */
  private static final int MIN_CLIENTS = 6;

  private final List<Client> clients;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<Future<?>> running = new ArrayList<>();
  private volatile ShopCluster cluster;
  private volatile CountDownLatch stopped = new CountDownLatch(0);
  private volatile boolean isAtFullSpeed;

  Load(ShopCluster cluster) {
    this.cluster = cluster;
    var count = Math.max(MIN_CLIENTS, cluster.groups());
    // Even distances between their slices reach each group of any layout with at most that many.
    this.clients =
        IntStream.range(0, count)
            .mapToObj(i -> new Client((2 * i + 1) * Slices.COUNT / (2 * count)))
            .toList();
  }

  /**
   * Starts the clients unless they run, and waits until each has sold a unit that it ordered after
   * this call.
   */
  void awaitSales() throws Exception {
    var before =
        clients.stream().collect(Collectors.toMap(client -> client, client -> client.sent));
    if (running.isEmpty()) {
      stopped = new CountDownLatch(1);
      clients.forEach(client -> running.add(threads.submit(client)));
    }
    cluster.poll(
        () -> {
          if (running.stream().anyMatch(Future::isDone)) {
            stop(); // Throws the client's failure.
          }
          return clients.stream()
              .filter(client -> client.lastAcknowledged <= before.get(client))
              .map(client -> client.product)
              .toList();
        },
        List::isEmpty);
    cluster.report("all groups sell through %s", cluster.serving());
  }

  /** Causes a fault while all clients have a request in flight. */
  void atFullSpeed(Runnable fault) throws Exception {
    isAtFullSpeed = true;
    try {
      awaitSales();
      fault.run();
    } finally {
      isAtFullSpeed = false;
    }
  }

  /**
   * Reads all products, without waiting for the timeouts of requests that went to a dead node.
   *
   * @return the time until all have answered
   */
  Duration awaitAnswers(ShopNode node) throws Exception {
    var began = System.nanoTime();
    var silent = new ConcurrentSkipListSet<>(sold().keySet());
    cluster.poll(
        () -> {
          for (var product : silent) {
            threads.submit(() -> node.get("/products/" + product).isOk() && silent.remove(product));
          }
          cluster.runFor(Duration.ofMillis(PAUSE_MILLIS));
          return silent;
        },
        Set::isEmpty);
    var outage = Duration.ofNanos(System.nanoTime() - began);
    cluster.report("all products answer after %.1f s", outage.toMillis() / 1e3);
    return outage;
  }

  /** The number of sales so far whose outcome is unknown. */
  long unanswered() {
    return clients.stream().mapToLong(client -> client.unanswered).sum();
  }

  /** The units of each product that are known to be sold. */
  Map<String, Long> sold() {
    return clients.stream()
        .collect(Collectors.toMap(client -> client.product, client -> client.sold));
  }

  /** Stops the clients, and allows the loss of the sales after {@code sold}, as by a restore. */
  void rewindTo(Map<String, Long> sold) throws Exception {
    stop();
    clients.forEach(client -> client.sold = sold.get(client.product));
  }

  /**
   * Stops the clients, and sends them to another cluster. That cluster must have all their sales,
   * before a new sale could make up for a lost one.
   */
  void moveTo(ShopCluster successor) throws Exception {
    stop();
    cluster = successor;
    readProducts();
  }

  /** Requires that all groups sell, stops the clients, and checks the stock of each product. */
  void auditProducts() throws Exception {
    awaitSales();
    stop();
    readProducts();
    cluster.report(
        "audited %d sales; %d had no answer",
        clients.stream().mapToLong(client -> client.sent).sum(), unanswered());
  }

  /** Like {@link #auditProducts}, and requires that the view and its index become exact. */
  void audit() throws Exception {
    auditProducts();
    cluster.poll(
        () -> {
          readProducts(); // A sale that has timed out may still take effect.
          return totals();
        },
        Totals::agree);
    cluster.report("the view and its index are exact");
  }

  /** The sales as the products, the view and its index have them, each with the best first. */
  private record Totals(List<Total> sold, List<Total> view, List<Total> index) {
    boolean agree() {
      return view.equals(sold) && index.equals(sold);
    }
  }

  private Totals totals() throws Exception {
    var view = new HashMap<String, Long>();
    query("/sales").properties().forEach(row -> view.put(row.getKey(), row.getValue().asLong()));
    var index = new ArrayList<Total>();
    query("/bestsellers")
        .forEach(
            row -> index.add(new Total(row.get("product").asText(), row.get("units").asLong())));
    return new Totals(ranked(sold()), ranked(view), index);
  }

  private JsonNode query(String path) throws Exception {
    return cluster.poll(() -> cluster.anyNode().get(path), ShopNode.Response::isOk).json();
  }

  /** The units of each product in the order of the shop's bestsellers. */
  static List<Total> ranked(Map<String, Long> units) {
    return units.entrySet().stream()
        .map(product -> new Total(product.getKey(), product.getValue()))
        .sorted(Comparator.comparingLong(Total::units).thenComparing(Total::product).reversed())
        .toList();
  }

  void readProducts() throws Exception {
    for (var client : clients) {
      awaitUntil(client::read);
    }
  }

  private void stop() throws Exception {
    stopped.countDown();
    for (var client : running) {
      client.get(1, TimeUnit.MINUTES);
    }
    running.clear();
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }

  /** Only one thread at a time writes the fields. */
  private final class Client implements Callable<Void> {
    private final String product;
    private volatile boolean hasStock;
    private volatile long sent;
    private volatile long lastAcknowledged;
    private volatile long unanswered;
    private volatile long sold;

    Client(int slice) {
      product =
          Stream.iterate(0, i -> i + 1)
              .map(i -> i + "-in-slice-" + slice)
              .filter(id -> Slices.sliceOf("Product|" + id) == slice)
              .findFirst()
              .orElseThrow();
    }

    @Override
    public Void call() throws Exception {
      do {
        hasStock = hasStock || post("/receive/" + DELIVERY).isOk();
        if (hasStock) {
          sell();
        }
      } while (!stopped.await(isAtFullSpeed ? 0 : PAUSE_MILLIS, TimeUnit.MILLISECONDS));
      return null;
    }

    private ShopNode.Response post(String action) throws InterruptedException {
      return cluster.anyNode().post("/products/" + product + action, "");
    }

    private void sell() throws Exception {
      if (cluster.serving().isEmpty()) {
        return;
      }
      sent++;
      var response = post("/sell/1");
      assertThat(response.status()).as("%s has stock: %s", product, response).isNotEqualTo(409);
      if (response.isOk()) {
        observe(response, sold + 1);
        lastAcknowledged = sent;
      } else {
        unanswered++;
      }
    }

    private boolean read() throws Exception {
      var response = cluster.anyNode().get("/products/" + product);
      if (response.isOk()) {
        observe(response, sold);
      }
      return response.isOk();
    }

    private void observe(ShopNode.Response response, long atLeast) throws IOException {
      long now = Math.floorMod(-response.json().get("units").asLong(), DELIVERY);
      assertThat(now).as("the units sold of %s", product).isBetween(atLeast, sent);
      sold = now;
    }
  }
}
