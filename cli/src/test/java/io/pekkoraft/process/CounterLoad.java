package io.pekkoraft.process;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static shop.CountingShop.BURST;

import io.pekkoraft.FreePorts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.LongStream;
import shop.CountingShop;
import shop.CountingShop.Request;

/**
 * Generates load on the groups of a {@link CountingShop}. A counter has one client, which abandons
 * it when a write fails. So the client knows the exact result of each request, and any lost or
 * repeated write, stale read or missing notification shows at once.
 */
final class CounterLoad implements AutoCloseable {
  static final List<String> GROUPS = List.of(CountingShop.PLAIN, CountingShop.PLACED);

  /** Leaves most of a small machine to the nodes that start. */
  private static final int PAUSE_MILLIS = 250;

  private final ShopCluster cluster;
  private final Map<ShopNode, Integer> ports = new HashMap<>();
  private final Queue<Counter> counters = new ConcurrentLinkedQueue<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<Future<?>> clients = new ArrayList<>();
  private final CountDownLatch stopped = new CountDownLatch(1);

  /** Configures the nodes, which must not have started yet, as the members of the plain group. */
  CounterLoad(ShopCluster cluster, List<ShopNode> nodes) {
    this.cluster = cluster;
    for (var node : nodes) {
      ports.put(node, FreePorts.next());
      node.set("shop.counter-port = " + ports.get(node));
      cluster.set("shop.peers." + node + " = " + node.seedNode());
    }
  }

  /** Starts a client for each group, which sends all kinds of requests through random nodes. */
  void start() {
    GROUPS.forEach(group -> clients.add(threads.submit(() -> run(group))));
  }

  private Void run(String group) throws Exception {
    var requests = Request.values();
    var counter = new Counter(group);
    for (var i = 0; !stopped.await(PAUSE_MILLIS, MILLISECONDS); i++) {
      counter.send(cluster.anyNode(), requests[i % requests.length]);
      if (counter.sent > counter.acknowledged) {
        counter = new Counter(group);
      }
    }
    return null;
  }

  /** Sends each kind of request through each serving node, and tells whether all have succeeded. */
  boolean tryAllRequests(String group) throws Exception {
    for (var client : clients) {
      if (client.isDone()) {
        client.get(); // Throws the client's failure.
      }
    }
    var counter = new Counter(group);
    for (var node : cluster.serving()) {
      for (var request : Request.values()) {
        if (!counter.send(node, request)) {
          return false;
        }
      }
    }
    return true;
  }

  /**
   * Lets each serving node recover the same entity, persist an event and read the view, and tells
   * whether all have succeeded.
   */
  boolean tryJournal() throws Exception {
    var path = "/journal/" + UUID.randomUUID();
    var stock = 0L;
    for (var node : cluster.serving()) {
      var response = post(node, path);
      if (response.isEmpty() || !node.get("/sales").isOk()) {
        return false;
      }
      stock++;
      assertThat(response.get().json().asLong()).as("the stock on %s", node).isEqualTo(stock);
    }
    return true;
  }

  /** Stops the clients, and requires that each serving node has all acknowledged writes. */
  void audit() throws Exception {
    stopped.countDown();
    for (var client : clients) {
      client.get(1, MINUTES);
    }
    for (var counter : counters) {
      for (var node : cluster.serving()) {
        cluster.poll(() -> counter.send(node, Request.FOLLOWER_READ), isAnswered -> isAnswered);
      }
    }
    cluster.report(
        "audited %d writes of counters; %d had no answer",
        counters.stream().mapToLong(counter -> counter.sent).sum(),
        counters.stream().mapToLong(counter -> counter.sent - counter.acknowledged).sum());
  }

  private Optional<ShopNode.Response> post(ShopNode node, String path) throws Exception {
    var response = node.send("POST", ports.get(node), path, "");
    assertThat(response.status())
        .as("%s on %s: %s", path, node, response)
        .isNotEqualTo(CountingShop.BROKEN);
    if (!response.isOk()) {
      cluster.report("%s on %s has failed: %s", path, node, response);
    }
    return Optional.of(response).filter(ShopNode.Response::isOk);
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }

  /** Only one thread at a time uses a counter. */
  private final class Counter {
    private final String group;
    private final String key = UUID.randomUUID().toString();
    private long sent;
    private long acknowledged;

    Counter(String group) {
      this.group = group;
      counters.add(this);
    }

    /** Checks the results of a request, and tells whether it has succeeded. */
    boolean send(ShopNode node, Request request) throws Exception {
      if (request.isWrite()) {
        sent += BURST;
      }
      var response = post(node, "/" + group + "/" + request + "/" + key);
      if (response.isEmpty()) {
        return false;
      }
      var counts = new ArrayList<Long>();
      response.get().json().forEach(count -> counts.add(count.asLong()));
      var results = assertThat(counts).as("%s in %s on %s", request, group, node);
      if (request.isWrite()) {
        results.isEqualTo(LongStream.rangeClosed(acknowledged + 1, sent).boxed().toList());
        acknowledged = sent;
      } else {
        results.hasSize(BURST).allSatisfy(count -> assertThat(count).isBetween(acknowledged, sent));
      }
      return true;
    }
  }
}
