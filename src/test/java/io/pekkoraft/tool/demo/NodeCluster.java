package io.pekkoraft.tool.demo;

import io.pekkoraft.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A cluster of demo nodes for tests. Each node is a separate process on the loopback interface. The
 * cluster begins with n1, n2 and n3, which the test must start.
 */
final class NodeCluster implements AutoCloseable {
  private static final Pattern LEADER = Pattern.compile("\"leader\"\\s*:\\s*\"([^\"]+)\"");

  private final Path data;
  private final List<String> jvmOptions;
  private final HttpClient client =
      HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(1)).build();
  private final Map<String, Integer> raftPorts = new ConcurrentSkipListMap<>();
  private final Map<String, Integer> httpPorts = new ConcurrentSkipListMap<>();
  private final Map<String, DemoProcess> running = new ConcurrentHashMap<>();
  private final Set<String> serving = new ConcurrentSkipListSet<>();

  /** The number of requests to each node that are not answered yet. */
  private final Map<String, Integer> inFlight = new ConcurrentHashMap<>();

  private final AtomicLong probes = new AtomicLong();
  private Optional<NodeLinks> links = Optional.empty();

  NodeCluster(Path data, String... jvmOptions) {
    this.data = data;
    this.jvmOptions = List.of(jvmOptions);
    List.of("n1", "n2", "n3").forEach(this::add);
  }

  /** Three nodes whose links can be cut. They are not started yet. */
  static NodeCluster withLinks(Path data) {
    var cluster = new NodeCluster(data);
    cluster.links = Optional.of(new NodeLinks(cluster.raftPorts));
    return cluster;
  }

  NodeLinks links() {
    return links.orElseThrow();
  }

  /** Reserves the ports of a node without starting it. */
  void add(String id) {
    raftPorts.put(id, FreePorts.next());
    httpPorts.put(id, FreePorts.next());
  }

  void start(String id, String... extraArguments) {
    var cluster =
        raftPorts.entrySet().stream()
            .map(node -> node.getKey() + "=127.0.0.1:" + node.getValue())
            .collect(Collectors.joining(","));
    var arguments =
        new ArrayList<>(
            List.of(
                "--id",
                id,
                "--cluster",
                cluster,
                "--http",
                "127.0.0.1:" + httpPorts.get(id),
                "--data",
                directory(id).toString()));
    arguments.addAll(List.of(extraArguments));
    var options = new ArrayList<>(jvmOptions);
    links.ifPresent(proxies -> options.addAll(proxies.jvmOptions(id)));
    running.put(id, DemoProcess.ofNode(options, arguments));
  }

  void awaitStarted(String id) {
    running.get(id).awaitLine(Pattern.compile("/(kv/\\{key}|shows/\\{show})"));
    serving.add(id);
  }

  void startAll(String... extraArguments) {
    httpPorts.keySet().forEach(id -> start(id, extraArguments));
    httpPorts.keySet().forEach(this::awaitStarted);
  }

  void kill(String id) {
    running.remove(id).kill();
  }

  /** Stops a node with SIGTERM, and waits until it has ended. */
  void stop(String id) {
    var process = running.remove(id);
    process.terminate();
    process.awaitExit();
  }

  void awaitLine(String id, String pattern) {
    running.get(id).awaitLine(Pattern.compile(pattern));
  }

  /** Waits until a node has ended by itself, and returns its exit code. */
  int awaitExit(String id) {
    return running.remove(id).awaitExit();
  }

  boolean hasExited(String id) {
    return running.get(id).hasExited();
  }

  void signal(String id, String signal) {
    running.get(id).signal(signal);
  }

  /** The port at which the other nodes reach the given node. */
  int port(String id) {
    return raftPorts.get(id);
  }

  /** A random node that has started and was not stopped permanently. The node may be down. */
  String anyServing(Random random) {
    var nodes = List.copyOf(serving);
    return nodes.get(random.nextInt(nodes.size()));
  }

  /**
   * Stops a node permanently. Like a load balancer, this method first takes the node out of {@link
   * #serving}, and waits until the node has answered the requests in flight.
   */
  void stopPermanently(String id) {
    serving.remove(id);
    // One idle poll is not enough: a client may have chosen the node, but not sent its request yet.
    for (var idlePolls = 0; idlePolls < 20; idlePolls++) {
      if (inFlight.getOrDefault(id, 0) > 0) {
        idlePolls = 0;
      }
      sleepBetweenPolls();
    }
    stop(id);
    httpPorts.remove(id);
  }

  List<String> ids() {
    return List.copyOf(httpPorts.keySet());
  }

  List<String> idsExcept(String excluded) {
    return ids().stream().filter(id -> !id.equals(excluded)).toList();
  }

  void loseDisk(String id) {
    try (var all = Files.walk(directory(id))) {
      all.sorted((a, b) -> b.compareTo(a)).forEach(path -> path.toFile().delete());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Path directory(String id) {
    return data.resolve(id);
  }

  HttpResponse<String> send(String id, String method, String path, String body, Duration timeout)
      throws IOException, InterruptedException {
    var publisher = body.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(body);
    inFlight.merge(id, 1, Integer::sum);
    try {
      return client.send(
          HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + httpPorts.get(id) + path))
              .timeout(timeout)
              .method(method, publisher)
              .build(),
          BodyHandlers.ofString());
    } finally {
      inFlight.merge(id, -1, Integer::sum);
    }
  }

  /** Waits until a node reports a leader, and returns the leader's id. */
  String awaitLeader(String id) throws InterruptedException {
    var deadline = System.nanoTime() + Duration.ofSeconds(20).toNanos();
    while (System.nanoTime() - deadline < 0) {
      var leader = leaderAccordingTo(id);
      if (leader.isPresent()) {
        return leader.get();
      }
      sleepBetweenPolls();
    }
    throw new AssertionError(
        id + " has reported no leader for 20 s. The last output of the nodes:\n" + logs());
  }

  private Optional<String> leaderAccordingTo(String id) throws InterruptedException {
    try {
      var status = send(id, "GET", "/raft/status", "", Duration.ofSeconds(2));
      return Optional.of(LEADER.matcher(status.body())).filter(Matcher::find).map(m -> m.group(1));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Sends writes to these nodes until one write succeeds, and returns how long that took. */
  Duration awaitWrite(List<String> nodes) throws InterruptedException {
    var startNanos = System.nanoTime();
    var done = new CountDownLatch(1);
    var elapsedNanos = new AtomicLong();
    for (var node : nodes) {
      var prober =
          new Thread(
              () -> {
                while (done.getCount() > 0) {
                  if (tryWrite(node)) {
                    elapsedNanos.compareAndSet(0, System.nanoTime() - startNanos);
                    done.countDown();
                  }
                }
              },
              "prober-" + node);
      prober.setDaemon(true);
      prober.start();
    }
    if (!done.await(30, TimeUnit.SECONDS)) {
      done.countDown(); // Ends the threads.
      throw new AssertionError(
          "No write has succeeded within 30 s. The last output of the nodes:\n" + logs());
    }
    return Duration.ofNanos(elapsedNanos.get());
  }

  private boolean tryWrite(String node) {
    try {
      var path = "/kv/probe-" + probes.incrementAndGet();
      if (send(node, "PUT", path, "x", Duration.ofSeconds(1)).statusCode() == 201) {
        return true;
      }
    } catch (IOException e) {
      // A write without a response counts as failed.
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
    sleepBetweenPolls();
    return false;
  }

  /** The last 20 lines of output of each running node. */
  String logs() {
    return running.entrySet().stream()
        .map(
            node -> {
              var lines = node.getValue().lines();
              return node.getKey() + lines.subList(Math.max(0, lines.size() - 20), lines.size());
            })
        .collect(Collectors.joining("\n"));
  }

  static void sleepBetweenPolls() {
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
  }

  @Override
  public void close() {
    running.values().forEach(DemoProcess::close);
    links.ifPresent(NodeLinks::close);
  }
}
