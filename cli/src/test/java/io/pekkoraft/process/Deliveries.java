package io.pekkoraft.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.pekkoraft.internal.core.common.util.Slices;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.StreamSupport;
import shop.BulkShop;

/**
 * The clients that write stock deliveries to a {@link BulkShop} and read its view. Each client has
 * its own products, so each reply immediately reveals a lost or duplicated write.
 *
 * <p>Small events are written to random products. Large events first fill the products in key
 * order, so that RocksDB compactions can move most table files instead of rewriting them.
 */
final class Deliveries implements AutoCloseable {
  static final int CLIENTS = 8;
  static final int EVENTS_PER_WRITE = Integer.getInteger("process.events-per-write", 10);

  /** A product with this stock has just saved a snapshot, so its recovery is cheap. */
  private static final int FULL_STOCK = 100;

  /** The clients wait for the projection and the archive, so that a rate includes their work. */
  private static final long MAX_LAG_EVENTS = 100_000;

  private static final long MAX_LAG_BYTES = 128 << 20;
  private static final int RECOVERIES_AT_ONCE = 256;
  private static final int PAUSE_MILLIS = 100;

  private final ShopCluster cluster;
  private final Disaster archive;
  private final int writesPerRequest;
  private final long maxLag;
  private final Duration pollInterval;
  private final List<Integer> orderOfFilling;
  private final ExecutorService threads = Executors.newFixedThreadPool(CLIENTS);
  private final List<Future<?>> running = new ArrayList<>();

  /** The bounds of each product's stock. */
  private final long[] known;

  private final long[] sent;

  private final AtomicLong stored = new AtomicLong();
  private final AtomicLong unanswered = new AtomicLong();
  private final TreeMap<Instant, Long> storedAt = new TreeMap<>(Map.of(Instant.EPOCH, 0L));
  private volatile long projected;
  private volatile long archived;
  private volatile long limit;
  private volatile CountDownLatch stopped = new CountDownLatch(0);

  Deliveries(ShopCluster cluster, Disaster archive, StoreSize size) {
    this.cluster = cluster;
    this.archive = archive;
    this.pollInterval = size.pollInterval();
    this.maxLag = Math.min(MAX_LAG_EVENTS, MAX_LAG_BYTES / size.noteBytes());
    if (size.hasLargeEvents()) {
      this.writesPerRequest = 2;
      this.known =
          new long
              [CLIENTS * (int) Math.max(writesPerRequest, size.events() / FULL_STOCK / CLIENTS)];
      this.orderOfFilling =
          IntStream.range(0, known.length)
              .boxed()
              .sorted(Comparator.comparingInt(product -> Slices.sliceOf("Product|" + product)))
              .toList();
    } else {
      this.writesPerRequest = 32;
      this.known = new long[CLIENTS * (size.isLarge() ? 1250 : 64)];
      this.orderOfFilling = List.of();
    }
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
      var isDue = stored() < Math.min(limit, Math.min(projected, archived) + maxLag);
      millis =
          isDue && receive(nextProducts(client), EVENTS_PER_WRITE).isEmpty()
              ? pause.toMillis()
              : PAUSE_MILLIS;
    }
    return null;
  }

  private List<Integer> nextProducts(int client) {
    var unfilled =
        orderOfFilling.stream()
            .filter(product -> product % CLIENTS == client && known[product] < FULL_STOCK)
            .limit(writesPerRequest)
            .toList();
    if (!unfilled.isEmpty()) {
      return unfilled;
    }
    return ThreadLocalRandom.current()
        .ints(0, known.length / CLIENTS)
        .distinct()
        .limit(writesPerRequest)
        .mapToObj(number -> number * CLIENTS + client)
        .toList();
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

  /**
   * Waits while the clients run. Fails if a client fails, a node ends by itself, or the progress
   * stays the same for as long as {@link ShopCluster#poll} waits.
   */
  <T> void await(Callable<T> progress, Predicate<T> isComplete) throws Exception {
    var latest = progress.call();
    while (!isComplete.test(latest)) {
      var before = latest;
      latest =
          cluster.poll(
              () -> {
                attendClients();
                cluster.reportProgress("still waiting, at %s", before);
                return progress.call();
              },
              it -> !it.equals(before));
    }
  }

  private void attendClients() throws Exception {
    if (running.stream().anyMatch(Future::isDone)) {
      stop(); // Throws the client's failure.
    }
    cluster.runFor(pollInterval);
    var events = stored();
    storedAt.put(Instant.now(), events);
    if (events - projected > maxLag / 2) {
      readProjected();
    }
    if (events - archived > maxLag / 2) {
      archived = storedAt.floorEntry(archive.shown()).getValue();
    }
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
              .mapToObj(product ->
                  "%d has %d units, and %s in the view"
                      .formatted(product, known[product], view.get("" + product)))
              .toList();
        },
        List::isEmpty);
    cluster.report(
        "stocks and view are exact with %d events; %d writes had no answer",
        stored(), unanswered());
  }

  /**
   * Reads all events after an {@link #audit}. Requires that each unit in stock has one, with the
   * bytes that were written and in the right order.
   *
   * @return a hash of all offsets and notes
   */
  long auditEvents(ShopNode node) throws Exception {
    var counts = new long[known.length];
    var offset = 0L;
    var hash = 0L;
    for (var page = eventsAfter(node, offset); !page.isEmpty(); page = eventsAfter(node, offset)) {
      for (var event : page) {
        var expected = ++counts[event.get("product").asInt()];
        if (!event.get("intact").asBoolean()
            || event.get("sequenceNr").asLong() != expected
            || event.get("offset").asLong() <= offset) {
          throw new AssertionError(
              "Expected an intact event %d after offset %d: %s".formatted(expected, offset, event));
        }
        offset = event.get("offset").asLong();
        hash = 31 * (31 * hash + offset) + event.get("checksum").asLong();
      }
      cluster.reportProgress("%d of %d events are audited", LongStream.of(counts).sum(), stored());
    }
    assertThat(counts).as("the events of each product").isEqualTo(known);
    return hash;
  }

  private JsonNode eventsAfter(ShopNode node, long offset) throws Exception {
    return cluster.poll(() -> node.get("/events-after/" + offset), ShopNode.Response::isOk).json();
  }

  private void readProducts() throws Exception {
    var all = IntStream.range(0, known.length).boxed().toList();
    for (var from = 0; from < all.size(); from += RECOVERIES_AT_ONCE) {
      var silent =
          new AtomicReference<>(all.subList(from, Math.min(all.size(), from + RECOVERIES_AT_ONCE)));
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
