package io.pekkoraft.bench.programs;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Runs three nodes of the ticket office demo in separate processes, kills one, and measures the
 * outage. It measures two variants: replicated entities, and plain entities on Cluster Sharding.
 */
final class TicketOfficeProcesses implements AutoCloseable {
  private static final Map<String, String> PATH_PREFIX_BY_VARIANT =
      Map.of("replicated", "", "plain", "/plain");
  private static final Pattern LEADER_LINE =
      Pattern.compile("(?<time>[0-9:.]+)  (?<peer>\\S+) leads (?<group>events-\\d+), term \\d+");
  private static final Path JAR = Path.of("../target/pekko-raft.jar").toAbsolutePath().normalize();
  private static final int CLUSTER_PORTS = 31_000;
  private static final int HTTP_PORTS = 31_100;
  private static final int SHOWS = 20;
  private static final int SEATS = 100;
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(1);
  private static final long RETRY_INTERVAL_MILLIS = 50;
  private static final int TIMEOUT_SECONDS = 180;

  private final HttpClient client = HttpClient.newBuilder().connectTimeout(REQUEST_TIMEOUT).build();
  private final Map<String, Integer> httpPorts = new LinkedHashMap<>();
  private final Map<String, Process> nodes = new LinkedHashMap<>();

  private TicketOfficeProcesses() {}

  private void startAll(Path data) throws IOException {
    if (!Files.exists(JAR)) {
      throw new IOException(JAR + " is missing. Build it with mvn install -DskipTests.");
    }
    var cluster =
        IntStream.rangeClosed(1, 3)
            .mapToObj(i -> "n" + i + "=127.0.0.1:" + (CLUSTER_PORTS + i))
            .collect(Collectors.joining(","));
    for (var i = 1; i <= 3; i++) {
      var id = "n" + i;
      httpPorts.put(id, HTTP_PORTS + i);
      var arguments = new ArrayList<>(List.of("node", "--sharding", "--plain"));
      arguments.addAll(List.of("--id", id, "--cluster", cluster));
      arguments.addAll(List.of("--http", "127.0.0.1:" + httpPorts.get(id)));
      arguments.addAll(List.of("--data", data.resolve(id).toString()));
      nodes.put(id, start(arguments, Redirect.to(data.resolve(id + ".log").toFile())));
    }
  }

  private Process start(List<String> arguments, Redirect output) throws IOException {
    var command = new ArrayList<>(List.of("java", "-Xmx512m", "-XX:+UseSerialGC"));
    command.addAll(List.of("-jar", JAR.toString()));
    command.addAll(arguments);
    return new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output).start();
  }

  /**
   * Starts a new ticket office, kills a node, and waits until all shows have sold a seat again.
   *
   * @return the duration of the outage in seconds, by variant
   */
  static Map<String, Double> measureOutages(Path data, String nodeToKill) throws Exception {
    try (var office = new TicketOfficeProcesses()) {
      office.startAll(data);
      var allPorts = Set.copyOf(office.httpPorts.values());
      office.sellInEachShow(allPorts); // Waits until the peers are placed.
      TimeUnit.SECONDS.sleep(3); // Lets the nodes finish their start.
      office.sellInEachShow(allPorts);
      // Peers are named after their store. Node n1 is assumed to have store s1, and so on.
      var peer = nodeToKill.replace('n', 's');
      System.out.print(
          "(" + nodeToKill + " leads " + office.ledGroupCount(data, peer) + " groups) ");
      office.nodes.get(nodeToKill).destroyForcibly();
      office.httpPorts.remove(nodeToKill);
      return office.sellInEachShow(Set.copyOf(office.httpPorts.values()));
    }
  }

  /**
   * Sells a seat of each show and cancels the sale. Retries each show until both steps succeed.
   *
   * @return by variant, the time in seconds until the last show has sold a seat
   */
  private Map<String, Double> sellInEachShow(Set<Integer> ports) throws Exception {
    var began = System.nanoTime();
    var sales = new ArrayList<CompletableFuture<?>>();
    var longest = new ConcurrentHashMap<String, Double>();
    PATH_PREFIX_BY_VARIANT.forEach(
        (variant, prefix) -> {
          for (var i = 0; i < SHOWS; i++) {
            var port = List.copyOf(ports).get(i % ports.size());
            sales.add(
                sellWithRetries(port, prefix + "/shows/probe-" + i, 0)
                    .thenRun(() -> longest.merge(variant, secondsSince(began), Math::max)));
          }
        });
    CompletableFuture.allOf(sales.toArray(CompletableFuture<?>[]::new))
        .get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    return new TreeMap<>(longest);
  }

  /** The number of groups that the peer leads, according to the output of all nodes. */
  private long ledGroupCount(Path data, String peer) throws IOException {
    var leaders = new TreeMap<String, String>();
    var lines = new ArrayList<String>();
    for (var node : nodes.keySet()) {
      lines.addAll(Files.readAllLines(data.resolve(node + ".log")));
    }
    lines.stream()
        .map(LEADER_LINE::matcher)
        .filter(Matcher::matches)
        .sorted(Comparator.comparing(line -> line.group("time")))
        .forEach(line -> leaders.put(line.group("group"), line.group("peer")));
    return leaders.values().stream().filter(peer::equals).count();
  }

  private static double secondsSince(long began) {
    return (System.nanoTime() - began) / 1e9;
  }

  /** Each retry uses the next seat, because a failed attempt may have left its seat sold. */
  private CompletableFuture<?> sellWithRetries(int port, String showPath, int seat) {
    var afterPause =
        CompletableFuture.delayedExecutor(RETRY_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    return sellAndCancel(port, showPath + "/seats/" + (char) ('A' + seat / 10) + (seat % 10 + 1))
        .<CompletableFuture<?>>handle(
            (sold, failure) ->
                failure == null
                    ? CompletableFuture.completedFuture(sold)
                    : CompletableFuture.runAsync(() -> {}, afterPause)
                        .thenCompose(again -> sellWithRetries(port, showPath, (seat + 1) % SEATS)))
        .thenCompose(last -> last);
  }

  private CompletableFuture<?> sellAndCancel(int port, String seatPath) {
    return send(port, "POST", seatPath).thenCompose(sold -> send(port, "DELETE", seatPath));
  }

  private CompletableFuture<?> send(int port, String method, String seatPath) {
    var request =
        HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:" + port + seatPath + "?customer=prober"))
            .timeout(REQUEST_TIMEOUT)
            .method(method, BodyPublishers.noBody())
            .build();
    return client
        .sendAsync(request, BodyHandlers.discarding())
        .thenAccept(
            response -> {
              if (response.statusCode() != 200) {
                throw new IllegalStateException(
                    method + " " + seatPath + " returned status " + response.statusCode());
              }
            });
  }

  @Override
  public void close() {
    nodes.values().forEach(Process::destroyForcibly);
    nodes.values().forEach(process -> process.onExit().join());
  }
}
