package io.pekkoraft.process;

import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;
import shop.BulkShop;

/**
 * The clients of a {@link BulkShop} and its view. Each client has its own products, so each reply
 * shows a lost or repeated write at once.
 */
final class Deliveries implements AutoCloseable {
  static final int CLIENTS = 8;
  static final int WRITES_PER_REQUEST = 32;
  static final int EVENTS_PER_WRITE = Integer.getInteger("process.events-per-write", 10);

  /** The clients wait for the projection, so that a rate includes its work. */
  private static final long MAX_LAG = 100_000;

  private static final int PAUSE_MILLIS = 100;

  private final ShopCluster cluster;
  private final ExecutorService threads = Executors.newFixedThreadPool(CLIENTS);
  private final List<Future<?>> running = new ArrayList<>();

  /** The bounds of each product's stock. */
  private final long[] known;

  private final long[] sent;

  private final AtomicLong stored = new AtomicLong();
  private final AtomicLong unanswered = new AtomicLong();
  private volatile long projected;
  private volatile long limit;
  private volatile CountDownLatch stopped = new CountDownLatch(0);

  Deliveries(ShopCluster cluster, int productsPerClient) {
    this.cluster = cluster;
    this.known = new long[CLIENTS * productsPerClient];
    this.sent = new long[known.length];
  }

  /** The events that are known to be stored. */
  long stored() {
    return stored.get();
  }

  /** The writes so far whose outcome was unknown. */
  long unanswered() {
    return unanswered.get();
  }

  /** The clients pause when that many events are stored. */
  void limit(long events) {
    limit = events;
  }

  /**
   * @param pause of a client between its requests
   */
  void start(int clients, Duration pause) {
    stopped = new CountDownLatch(1);
    IntStream.range(0, clients)
        .forEach(client -> running.add(threads.submit(() -> deliver(client, pause))));
  }

  void stop() throws Exception {
    stopped.countDown();
    for (var client : running) {
      client.get(1, TimeUnit.MINUTES);
    }
    running.clear();
  }

  private Void deliver(int client, Duration pause) throws Exception {
    var millis = 0L;
    while (!stopped.await(millis, TimeUnit.MILLISECONDS)) {
      var products =
          ThreadLocalRandom.current()
              .ints(0, known.length / CLIENTS)
              .distinct()
              .limit(WRITES_PER_REQUEST)
              .mapToObj(number -> number * CLIENTS + client)
              .toList();
      var isDue = stored() < Math.min(limit, projected + MAX_LAG);
      millis =
          isDue && receive(products, EVENTS_PER_WRITE).isEmpty() ? pause.toMillis() : PAUSE_MILLIS;
    }
    return null;
  }

  /** Returns the products that have not answered. */
  private List<Integer> receive(List<Integer> products, int units) throws Exception {
    products.forEach(product -> sent[product] += units);
    var ids = products.stream().map(String::valueOf).collect(Collectors.joining(" "));
    var response = cluster.anyNode().post("/receive/" + units, ids);
    var stocks = response.isOk() ? response.json() : null;
    var silent = new ArrayList<Integer>();
    for (var i = 0; i < products.size(); i++) {
      int product = products.get(i);
      var stock = stocks == null ? -1 : stocks.get(i).asLong();
      if (stock < 0) {
        silent.add(product);
      } else {
        assertThat(stock)
            .as("the stock of %d", product)
            .isBetween(known[product] + units, sent[product]);
        stored.addAndGet(stock - known[product]);
        known[product] = stock;
      }
    }
    unanswered.addAndGet(units == 0 ? 0 : silent.size());
    return silent;
  }

  /** Waits while the clients run. Fails if a client fails, or a node ends by itself. */
  void await(Duration patience, Callable<Boolean> condition) throws Exception {
    awaitValue(
        patience,
        () -> {
          if (running.stream().anyMatch(Future::isDone)) {
            stop(); // Throws the client's failure.
          }
          cluster.runFor(Duration.ofMillis(200));
          if (stored() - projected > MAX_LAG / 2) {
            readProjected();
          }
          return condition.call();
        },
        Boolean::booleanValue);
  }

  private void readProjected() throws Exception {
    var view = cluster.anyNode().get("/view");
    if (view.isOk()) {
      projected =
          StreamSupport.stream(view.json().spliterator(), false).mapToLong(JsonNode::asLong).sum();
    }
  }

  /** Stops the clients, recovers each product from the store, and requires an exact view. */
  void audit() throws Exception {
    stop();
    readProducts(); // This stops them.
    cluster.poll(
        () -> {
          readProducts(); // A delivery that has timed out may still take effect.
          var view =
              cluster.poll(() -> cluster.anyNode().get("/view"), ShopNode.Response::isOk).json();
          return IntStream.range(0, known.length)
              .filter(product -> view.path("" + product).asLong() != known[product])
              .limit(10)
              .mapToObj(
                  product ->
                      "%d has %d units, and %s in the view"
                          .formatted(product, known[product], view.get("" + product)))
              .toList();
        },
        List::isEmpty);
    cluster.report(
        "stocks and view are exact with %d events; %d writes had no answer",
        stored(), unanswered());
  }

  private void readProducts() throws Exception {
    var all = IntStream.range(0, known.length).boxed().toList();
    var atOnce = CLIENTS * WRITES_PER_REQUEST;
    for (var from = 0; from < all.size(); from += atOnce) {
      var silent = new AtomicReference<>(all.subList(from, Math.min(all.size(), from + atOnce)));
      cluster.poll(
          () -> {
            silent.set(receive(silent.get(), 0));
            return silent.get();
          },
          List::isEmpty);
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
