package io.pekkoraft.process;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.FreePorts;
import io.pekkoraft.tool.cli.Shell;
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
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One node of a {@link ShopCluster}, which runs the sample shop in its own process. Changes to the
 * node's settings, JVM options and class path take effect at its next start.
 */
final class ShopNode {
  static final Path RESOURCES = Path.of("samples/src/main/resources").toAbsolutePath();

  /** Cluster Bootstrap and Discovery, which the build copies there. */
  private static final String SAMPLE_LIB = "target/sample-lib/*";

  private static final String TOKEN = UUID.randomUUID().toString();
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final HttpClient HTTP =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(Duration.ofSeconds(2))
          .build();

  private final ShopCluster cluster;
  private final int number;
  private final Host host;
  private final int arteryPort = FreePorts.next();
  private final int managementPort = FreePorts.next();
  private final int shopPort = FreePorts.next();
  private final int adminPort = FreePorts.next();
  private final List<String> settings = new ArrayList<>();
  private final List<String> jvmOptions = new ArrayList<>();
  private List<String> classPath = List.of();
  private List<String> library = Jvm.PROJECT;

  /** Null unless the process should be running. */
  private Process process;

  private volatile boolean takesLoad;
  private OnExit onExit = OnExit.FAIL;
  private boolean wasRestarted;

  /** What the test does when the process ends by itself. */
  private enum OnExit {
    FAIL,
    IGNORE,
    RESTART
  }

  /**
   * @param status 0 if the node has not answered
   */
  record Response(int status, String body) {
    boolean isOk() {
      return status == 200;
    }

    JsonNode json() throws IOException {
      return JSON.readTree(body);
    }
  }

  ShopNode(ShopCluster cluster, int number, Host host) {
    this.cluster = cluster;
    this.number = number;
    this.host = host;
  }

  @Override
  public String toString() {
    return "n" + number;
  }

  int number() {
    return number;
  }

  Path dataDir() {
    return cluster.directory().resolve("data/" + this);
  }

  Path log() {
    return cluster.directory().resolve(this + ".log");
  }

  String ip() {
    return host.ip();
  }

  int shopPort() {
    return shopPort;
  }

  int arteryPort() {
    return arteryPort;
  }

  String seedNode() {
    return "\"pekko://shop@%s:%d\"".formatted(ip(), arteryPort);
  }

  String contactPoint() {
    return "{ host = \"%s\", port = %d }".formatted(ip(), managementPort);
  }

  /** Overrides the settings of the sample and of the cluster. */
  void set(String hocon) {
    settings.add(hocon);
  }

  void addJvmOption(String option) {
    jvmOptions.add(option);
  }

  /** Puts directories or jars before the project's classes. */
  void classPath(String... entries) {
    classPath = List.of(entries);
  }

  /** Replaces the project's classes, for example with those of another release. */
  void library(List<String> entries) {
    library = entries;
  }

  private String config() {
    var own =
        """
        NODE = %d
        shop { host = "%s", port = %d }
        pekko { remote.artery.canonical.port = %d, management.http.port = %d }
        pekko-raft.data-dir = "%s"
        pekko-raft.http { host = ${shop.host}, port = %d, admin-token = "%s" }
        """
            .formatted(
                number, ip(), shopPort, arteryPort, managementPort, dataDir(), adminPort, TOKEN);
    // Only in a network namespace, because earlier releases reject the setting.
    var network = ip().startsWith("127.") ? "" : "pekko-raft.trusted-network = on\n";
    return cluster.application() + own + network + cluster.settings() + String.join("\n", settings);
  }

  /** Starts the process unless it runs, and does not wait for it. */
  void launch() throws IOException {
    if (process != null) {
      return;
    }
    cluster.report("%s starts", this);
    var options = new ArrayList<>(jvmOptions);
    options.add(
        "-Dconfig.file="
            + Files.writeString(cluster.directory().resolve(this + ".conf"), config()));
    options.add("-Dlogback.configurationFile=" + RESOURCES.resolve("logback.xml"));
    // A killed process leaves its copy of RocksDB's native library behind.
    options.add("-Djava.io.tmpdir=" + Files.createDirectories(dataDir().resolveSibling("tmp")));
    var command = new ArrayList<>(host.launcher());
    command.addAll(
        Jvm.command(
            options,
            Stream.concat(classPath.stream(), Stream.of(SAMPLE_LIB)).toList(),
            library,
            cluster.main()));
    process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(Redirect.appendTo(log().toFile()))
            .start();
  }

  /** Waits until the node is ready and reaches a product. Then it gets a share of the load. */
  void awaitServing() throws Exception {
    cluster.poll(() -> admin("/health/ready"), Response::isOk);
    cluster.poll(() -> get("/products/probe"), Response::isOk);
    admit();
  }

  void admit() {
    takesLoad = true;
  }

  boolean takesLoad() {
    return takesLoad;
  }

  /** Takes the node out of the load until {@link #awaitServing}, as a load balancer would. */
  void withdraw() {
    takesLoad = false;
  }

  /** Sends SIGKILL, if the process runs. */
  void kill() {
    if (process != null) {
      process.destroyForcibly();
      awaitExit();
    }
  }

  /** Sends SIGTERM, and waits for the orderly shutdown. */
  void stop() {
    withdraw();
    process.destroy();
    awaitExit();
  }

  /** Kills the node, and deletes its data directory. */
  void wipe() {
    kill();
    Host.run("rm", "-rf", dataDir().toString());
  }

  long pid() {
    return process.pid();
  }

  /** Waits until the process has ended, and returns its exit code. */
  int awaitExit() {
    withdraw();
    var code = process.onExit().orTimeout(2, TimeUnit.MINUTES).join().exitValue();
    process = null;
    cluster.report("%s has ended with code %d", this, code);
    return code;
  }

  boolean isRunning() {
    return process != null && process.isAlive();
  }

  void allowExit() {
    onExit = OnExit.IGNORE;
  }

  void forbidExit() {
    onExit = OnExit.FAIL;
  }

  /** Restarts the process whenever it ends by itself. */
  void supervise() {
    onExit = OnExit.RESTART;
    wasRestarted = false;
  }

  /** Whether the process has ended by itself since the last call of {@link #supervise}. */
  boolean wasRestarted() {
    return wasRestarted;
  }

  void checkExit() throws IOException {
    if (process == null || process.isAlive()) {
      return;
    }
    if (onExit == OnExit.FAIL) {
      // Only the console of CI outlives its machine.
      var lines = Files.readAllLines(log());
      lines.subList(Math.max(0, lines.size() - 100), lines.size()).forEach(System.out::println);
      throw new AssertionError(this + " has ended by itself; see " + log());
    }
    awaitExit();
    if (onExit == OnExit.RESTART) {
      wasRestarted = true;
      launch();
    }
  }

  /** The uids of up to five members that are up and reachable, by this node's Cluster Bootstrap. */
  Set<String> members() throws IOException, InterruptedException {
    var response = send("GET", managementPort, "/bootstrap/seed-nodes", "");
    return !response.isOk()
        ? Set.of()
        : response.json().findParents("nodeUid").stream()
            .filter(member -> member.get("status").asText().equals("Up"))
            .map(member -> member.get("nodeUid").asText())
            .collect(Collectors.toSet());
  }

  Shell.Outcome ctl(String... arguments) {
    return run("ctl", arguments);
  }

  /** Runs a command that sends its requests to this node. */
  Shell.Outcome run(String name, String... arguments) {
    var command = new ArrayList<>(List.of(name));
    command.addAll(List.of(arguments));
    command.addAll(List.of("--endpoint=http://" + ip() + ":" + adminPort, "--token=" + TOKEN));
    return Shell.run(command.toArray(String[]::new));
  }

  Response admin(String path) throws InterruptedException {
    return send("GET", adminPort, path, "");
  }

  Response get(String path) throws InterruptedException {
    return send("GET", shopPort, path, "");
  }

  Response post(String path, String body) throws InterruptedException {
    return send("POST", shopPort, path, body);
  }

  Response send(String method, int port, String path, String body) throws InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create("http://" + ip() + ":" + port + path))
            .timeout(Duration.ofSeconds(7))
            .header("Authorization", "Bearer " + TOKEN)
            .method(method, BodyPublishers.ofString(body));
    try {
      var response = HTTP.send(request.build(), BodyHandlers.ofString());
      return new Response(response.statusCode(), response.body());
    } catch (IOException e) {
      return new Response(0, this + ": " + e);
    }
  }
}
