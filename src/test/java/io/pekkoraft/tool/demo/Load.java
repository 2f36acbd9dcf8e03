package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.StateMachine;
import io.pekkoraft.testkit.linearizability.History;
import io.pekkoraft.testkit.linearizability.Linearizability;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Clients that send requests to all nodes during faults and record the results.
 *
 * @param <Request> the commands and queries
 */
abstract class Load<Request> {
  static final int OPERATIONS_PER_KEY = 60;
  private static final int CLIENTS = Integer.getInteger("nodes.clients", 4);
  static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** The pause between two requests of a client. It leaves processor time for starting nodes. */
  private static final Duration PAUSE = Duration.ofMillis(100);

  private static final Duration FINAL_READ_TIMEOUT = Duration.ofMinutes(1);

  private final NodeCluster cluster;
  private final StateMachine<?> model;
  private final Duration timeout;
  private final History history = new History();
  private final List<FutureTask<Void>> clients = new ArrayList<>();
  private final AtomicInteger requestCount = new AtomicInteger();
  private final AtomicInteger acknowledged = new AtomicInteger();
  private final Queue<String> unanswered = new ConcurrentLinkedQueue<>();

  /** The latencies that were not taken yet, in the order of the responses. */
  private final Queue<Latency> latencies = new ConcurrentLinkedQueue<>();

  /** A query for each key that the clients have used. */
  private final Map<String, Request> queryByKey = new ConcurrentSkipListMap<>();

  private volatile boolean stopped;

  private record Latency(long answeredAtNanos, Duration duration) {}

  /**
   * @param model the state machine of one key
   * @param timeout how long to wait for a response
   */
  Load(NodeCluster cluster, StateMachine<?> model, Duration timeout) {
    this.cluster = cluster;
    this.model = model;
    this.timeout = timeout;
  }

  /**
   * The HTTP form of a command or query.
   *
   * @param result extracts the result from a response; returns empty if the outcome is unknown
   */
  record HttpCall(
      String method,
      String path,
      String body,
      Function<HttpResponse<String>, Optional<String>> result) {}

  /**
   * Creates the next request of a client.
   *
   * @param number counts the requests of all clients, from 1
   */
  abstract Request nextRequest(String client, int number, Random random);

  abstract HttpCall toHttp(Request request);

  /** A query that returns the state of the request's key. */
  abstract Request queryFor(Request request);

  /** The key of a request. A request must not read or change other keys. */
  abstract String key(Object request);

  final void startClients(long seed) {
    System.out.println(getClass().getSimpleName() + ": -Dnodes.seed=" + seed);
    for (var i = 0; i < CLIENTS; i++) {
      var name = "client-" + i;
      var random = new Random(seed + i);
      var client =
          new FutureTask<Void>(
              () -> {
                run(name, random);
                return null;
              });
      clients.add(client);
      var thread = new Thread(client, name);
      thread.setDaemon(true);
      thread.start();
    }
  }

  private void run(String name, Random random) throws InterruptedException {
    while (!stopped) {
      var request = nextRequest(name, requestCount.incrementAndGet(), random);
      queryByKey.putIfAbsent(key(request), queryFor(request));
      send(name, cluster.anyServing(random), request);
      LockSupport.parkNanos(PAUSE.toNanos());
    }
  }

  /** Sends a request, records it in the history, and returns whether it has a result. */
  private boolean send(String name, String node, Request request) throws InterruptedException {
    var recorded = history.called(name, request);
    var call = toHttp(request);
    var sentAtNanos = System.nanoTime();
    String problem;
    try {
      var response = cluster.send(node, call.method(), call.path(), call.body(), timeout);
      var result = call.result().apply(response);
      if (result.isPresent()) {
        recorded.returned(result.get());
        acknowledged.incrementAndGet();
        latencies.add(
            new Latency(System.nanoTime(), Duration.ofNanos(System.nanoTime() - sentAtNanos)));
        return true;
      }
      problem = response.statusCode() + " " + response.body();
    } catch (IOException e) { // The outcome is unknown.
      problem = e.toString();
    }
    recorded.unknown();
    unanswered.add(
        node + " after " + (System.nanoTime() - sentAtNanos) / 1_000_000 + " ms: " + problem);
    return false;
  }

  /** The requests without a result, each with the reason. */
  final List<String> unanswered() {
    return List.copyOf(unanswered);
  }

  /** Removes and returns the latencies that were recorded so far. */
  final List<Duration> takeLatencies() {
    return takeLatenciesUntil(System.nanoTime());
  }

  /** Like {@link #takeLatencies}, but leaves the latencies of responses after the given time. */
  final List<Duration> takeLatenciesUntil(long endNanos) {
    var taken = new ArrayList<Duration>();
    while (!latencies.isEmpty() && latencies.element().answeredAtNanos() - endNanos <= 0) {
      taken.add(latencies.remove().duration());
    }
    return taken;
  }

  /** The longest time in which no request returned a result, among the latencies not yet taken. */
  final Duration longestOutage() {
    var times = latencies.stream().mapToLong(Latency::answeredAtNanos).sorted().toArray();
    return Duration.ofNanos(
        IntStream.range(1, times.length).mapToLong(i -> times[i] - times[i - 1]).max().orElse(0));
  }

  /** The number of requests that have returned a result so far. */
  final int acknowledged() {
    return acknowledged.get();
  }

  /** Stops the clients, reads every key once more, and requires a linearizable history. */
  final void requireLinearizable() throws Exception {
    stopped = true;
    for (var client : clients) {
      client.get(timeout.toSeconds() + 10, TimeUnit.SECONDS);
    }
    readAllKeys();
    Linearizability.of(model).perKey(Object.class, this::key).requireLinearizable(history);
  }

  /** The clients use each key only briefly, so they would not notice a later loss of its state. */
  private void readAllKeys() throws InterruptedException {
    var random = new Random();
    for (var query : queryByKey.values()) {
      var deadline = System.nanoTime() + FINAL_READ_TIMEOUT.toNanos();
      while (!send("final-reader", cluster.anyServing(random), query)) {
        assertThat(deadline - System.nanoTime())
            .as("no node has answered %s%n%s", query, cluster.logs())
            .isPositive();
        NodeCluster.sleepBetweenPolls();
      }
    }
  }
}
