package io.pekkoraft.network;

import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.tool.cli.Main;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A network namespace, and the process of the node that runs in it. */
final class Host {
  static final int ARTERY_PORT = 24001;

  private static final int HTTP_PORT = 24101;
  private static final Duration TIMEOUT = Duration.ofSeconds(8);
  private static final String TOKEN = UUID.randomUUID().toString();
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private final int number;
  private final Path data;
  private final List<String> options;

  /** Null unless the process should be running. */
  private Process process;

  /**
   * @param status 0 if the node has not answered
   */
  record Response(int status, String body) {
    JsonNode json() {
      try {
        return JSON.readTree(body);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  Host(int number, Path directory, List<String> options) {
    this.number = number;
    this.data = directory.resolve(toString());
    this.options = options;
    Network.shell(
        """
        set -e
        ip netns add %1$s
        ip link add %1$s type veth peer name eth0 netns %1$s
        ip link set %1$s master br0 up
        ip -n %1$s addr add %2$s/24 dev eth0
        ip -n %1$s link set eth0 up
        ip -n %1$s link set lo up
        """
            .formatted(this, ip()));
    nft("add table ip f; add chain ip f i { type filter hook input priority 0; }");
  }

  /** The name of the node, of its namespace, and of its port on the bridge. */
  @Override
  public String toString() {
    return "n" + number;
  }

  String ip() {
    return ipOf(number);
  }

  private static String ipOf(int number) {
    return "10.77.0." + number;
  }

  List<Host> others(List<Host> all) {
    return all.stream().filter(host -> host != this).toList();
  }

  // The network.

  void nft(String rules) {
    Network.shell("ip netns exec " + this + " nft '" + rules + "'");
  }

  void unplug() {
    Network.shell("ip link set " + this + " nomaster");
  }

  void plugIn() {
    Network.shell("ip link set " + this + " master br0");
  }

  void limitInbound(int megabits) {
    Network.shell(
        "tc qdisc replace dev "
            + this
            + " root tbf rate "
            + megabits
            + "mbit burst 128kb latency 30ms");
  }

  long receivedBytes() throws IOException {
    return JSON.readTree(Network.shell("ip -s -j link show " + this))
        .at("/0/stats64/tx/bytes")
        .asLong();
  }

  // The process.

  /** The options let many JVMs share a small machine. */
  static List<String> java(String classPath, Class<?> main) {
    return List.of(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-Xmx400m",
        "-XX:+UseSerialGC",
        "-XX:TieredStopAtLevel=1",
        "-XX:-UsePerfData",
        "-cp",
        classPath,
        main.getName());
  }

  private ProcessBuilder command(String... arguments) {
    var classPath =
        Stream.of(System.getProperty("java.class.path").split(":"))
            .filter(element -> !element.endsWith("test-classes"))
            .collect(Collectors.joining(":"));
    var builder = new ProcessBuilder("ip", "netns", "exec", toString());
    builder.command().addAll(java(classPath, Main.class));
    builder.command().addAll(List.of(arguments));
    builder.environment().put("PEKKO_RAFT_ADMIN_TOKEN", TOKEN);
    builder.environment().put("PEKKO_RAFT_ENDPOINTS", url());
    return builder;
  }

  void start() {
    var cluster =
        Stream.of(1, 2, 3, number)
            .distinct()
            .map(each -> "n" + each + "=" + ipOf(each) + ":" + ARTERY_PORT)
            .collect(Collectors.joining(","));
    var builder =
        command(
            "node",
            "--id=" + this,
            "--cluster=" + cluster,
            "--http=" + ip() + ":" + HTTP_PORT,
            "--data=" + data);
    builder.command().addAll(options);
    try {
      process =
          builder
              .redirectErrorStream(true)
              .redirectOutput(Redirect.appendTo(new File(data + ".log")))
              .start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void kill() {
    requireNoExit();
    process.destroyForcibly().onExit().join();
    process = null;
  }

  void restart() {
    kill();
    start();
  }

  /** Restarts the node three times, and reports each time until it has accepted a write. */
  void measureRestart(String kind, Callable<Boolean> write) throws Exception {
    for (var round = 0; round < 3; round++) {
      kill();
      var began = System.nanoTime();
      start();
      awaitUntil(() -> get("/health/alive").status() != 0 && write.call());
      Network.report(
          "a restarted node with %s answers after %.1f s", kind, Network.secondsSince(began));
    }
  }

  void signal(String name) {
    Network.shell("kill -" + name + " " + process.pid());
  }

  void requireNoExit() {
    assertThat(process == null || process.isAlive()).as("%s is running", this).isTrue();
  }

  /** Runs the command line against this node, and returns its output. */
  String ctl(String arguments) {
    return Network.run(command(("ctl " + arguments).split(" ")));
  }

  // HTTP.

  private String url() {
    return "http://" + ip() + ":" + HTTP_PORT;
  }

  CompletableFuture<Response> send(String method, String path, String body, Duration timeout) {
    var request =
        HttpRequest.newBuilder(URI.create(url() + path))
            .timeout(timeout)
            .header("Authorization", "Bearer " + TOKEN)
            .method(method, BodyPublishers.ofString(body))
            .build();
    return HTTP.sendAsync(request, BodyHandlers.ofString())
        .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
        .handle(
            (response, failure) ->
                failure == null
                    ? new Response(response.statusCode(), response.body())
                    : new Response(0, ""));
  }

  CompletableFuture<Response> send(String method, String path, String body) {
    return send(method, path, body, TIMEOUT);
  }

  Response get(String path) {
    return send("GET", path, "").join();
  }

  void awaitReady() throws Exception {
    awaitValue(() -> poll("/health/ready"), response -> response.status() == 200);
  }

  /** Like {@link #get}, but slow enough to be repeated without loading the node. */
  Response poll(String path) {
    requireNoExit();
    return CompletableFuture.supplyAsync(
            () -> get(path), CompletableFuture.delayedExecutor(200, TimeUnit.MILLISECONDS))
        .join();
  }

  /**
   * Waits until the replicas and leaders are spread over these nodes, and all of them are ready.
   */
  static void awaitBalanced(List<Host> hosts) throws Exception {
    for (var host : hosts) {
      host.awaitReady();
    }
    awaitValue(
        () -> hosts.get(0).poll("/raft/placement").json(),
        placement ->
            placement.path("balanced").asBoolean()
                && placement.findValues("replicas").stream()
                        .filter(count -> count.asInt() > 0)
                        .count()
                    == hosts.size());
  }
}
