package io.pekkoraft.process;

import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.TestMatrix;
import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import shop.Shop;

/**
 * A test fixture that runs the reference application (the shop in {@code samples/}) as a cluster of
 * real processes, with the library's default timeouts. The nodes are numbered from 1, and discover
 * each other through the first three nodes. Their settings and logs are kept in {@code
 * target/processes/NAME}.
 */
final class ShopCluster implements AutoCloseable {
  /** With Pekko's defaults, each product would cost a test the start of a shard. */
  private static final String SHORTER_WAITS =
      """
      pekko.cluster.sharding.number-of-shards = 12
      pekko.management.cluster.bootstrap.contact-point-discovery {
        stable-margin = 1s
        exponential-backoff-max = 2s
      }
      """;

  /** Without this setting, each kill would cost a test up to the longest member lease. */
  private static final String TRUST_REFUSALS = "pekko-raft.downing.trust-refused-connections = on";

  private final Path directory;
  private final Class<?> main;
  private final int groups;
  private final IntFunction<Host> hosts;
  private final Map<Integer, ShopNode> nodes = new ConcurrentSkipListMap<>();
  private final StringBuilder settings = new StringBuilder(SHORTER_WAITS);
  private final Thread killAtExit = new Thread(() -> nodes.values().forEach(ShopNode::kill));
  private volatile Instant reportedAt = Instant.now();
  private String application = Files.readString(ShopNode.RESOURCES.resolve("application.conf"));

  /** A cluster on the loopback address. No node runs yet. */
  static ShopCluster create(String name, Class<?> main, int groups) throws Exception {
    Jvm.archiveClasses();
    return new ShopCluster(name, main, groups, number -> Host.LOOPBACK);
  }

  /**
   * @param main {@link Shop}, or a variant of it
   * @param groups those of the new store, and the least: {@link TestMatrix#groups}, unless the test
   *     needs a certain number
   */
  ShopCluster(String name, Class<?> main, int groups, IntFunction<Host> hosts) throws IOException {
    this.directory = Jvm.DIRECTORY.resolve(name);
    this.main = main;
    this.groups = groups;
    this.hosts = hosts;
    Host.run("rm", "-rf", directory.toString());
    Files.createDirectories(directory);
    Runtime.getRuntime().addShutdownHook(killAtExit);

    set(TRUST_REFUSALS);
    set("pekko-raft.placement.allow-ephemeral-storage = on"); // The build may run in a container.
    set(
        "pekko.discovery.config.services.shop.endpoints = "
            + nodes(1, 2, 3).stream().map(ShopNode::contactPoint).toList());
  }

  /** Makes the nodes wait for the lease of a killed node, as they do by default. */
  void useDefaultDowning() {
    var start = settings.indexOf(TRUST_REFUSALS);
    settings.delete(start, start + TRUST_REFUSALS.length());
  }

  /** Lets the nodes find each other through seed nodes instead of Cluster Bootstrap. */
  void useSeedNodes() {
    set("pekko.extensions = []");
    set("pekko.cluster.seed-nodes = " + nodes(1, 2, 3).stream().map(ShopNode::seedNode).toList());
  }

  Path directory() {
    return directory;
  }

  Class<?> main() {
    return main;
  }

  int groups() {
    return groups;
  }

  /** Overrides settings of the sample on each node, from its next start. */
  void set(String hocon) {
    settings.append(hocon).append('\n');
  }

  /** Replaces the sample's include of the library's settings. */
  void includeOnly(String... parts) {
    var includes = Stream.of(parts).map("include classpath(\"%s\")\n"::formatted);
    application =
        application.replace(
            "include classpath(\"pekko-raft\")", includes.collect(Collectors.joining()));
  }

  /** Replaces the sample's {@code application.conf}. */
  void useApplication(String hocon) {
    application = hocon;
  }

  String application() {
    return application;
  }

  String settings() {
    return settings.toString();
  }

  ShopNode node(int number) {
    return nodes.computeIfAbsent(number, this::newNode);
  }

  private ShopNode newNode(int number) {
    var node = new ShopNode(this, number, hosts.apply(number));
    node.addJvmOption(groupsOption());
    return node;
  }

  /**
   * An option, because the JVM also gets that of the {@link TestMatrix}, which a file can't
   * override.
   */
  String groupsOption() {
    return "-D" + TestMatrix.GROUPS + "=" + groups;
  }

  List<ShopNode> nodes(int... numbers) {
    return IntStream.of(numbers).mapToObj(this::node).toList();
  }

  List<ShopNode> serving() {
    return nodes.values().stream().filter(ShopNode::takesLoad).toList();
  }

  /** A random node that serves, or n1 while there is none. */
  ShopNode anyNode() {
    var serving = serving();
    return serving.isEmpty()
        ? node(1)
        : serving.get(ThreadLocalRandom.current().nextInt(serving.size()));
  }

  /** Starts those of the nodes that do not run, and waits until all of them serve. */
  void start(int... numbers) throws Exception {
    for (var node : nodes(numbers)) {
      node.launch();
    }
    for (var node : nodes(numbers)) {
      node.awaitServing();
    }
    report("%s serve", serving());
  }

  /** Kills running nodes at the same moment. */
  void kill(int... numbers) {
    signal("KILL", numbers);
    nodes(numbers).forEach(ShopNode::awaitExit);
  }

  /** What the nodes have logged when they downed a process of this node. */
  Set<String> evictionsOf(int number) throws IOException {
    var victim = node(number);
    var line = Pattern.compile(victim.ip() + ":" + victim.arteryPort() + "#\\S+ is downed.*");
    var evictions = new HashSet<String>();
    for (var node : nodes.values()) {
      line.matcher(Files.readString(node.log())).results().forEach(it -> evictions.add(it.group()));
    }
    return evictions;
  }

  /**
   * Requires that the others down a killed node, for the given reason.
   *
   * @param earlier the result of {@link #evictionsOf} before the kill
   */
  void requireEviction(int number, Eviction.Reason reason, Set<String> earlier) throws Exception {
    assertThat(poll(() -> evictionsOf(number), all -> !earlier.containsAll(all)))
        .filteredOn(eviction -> !earlier.contains(eviction))
        .allMatch(eviction -> eviction.contains(reason.description()));
  }

  void signal(String name, int... numbers) {
    Host.shell(
        "kill -%s %s",
        name,
        nodes(numbers).stream()
            .map(node -> Long.toString(node.pid()))
            .collect(Collectors.joining(" ")));
  }

  /** Asks serving nodes until one answers. */
  ShopNode.Response admin(String path) throws Exception {
    return poll(() -> anyNode().admin(path), ShopNode.Response::isOk);
  }

  /** A node has another peer id after the loss of its disk. Empty while the node is down. */
  String peerOf(ShopNode node) throws Exception {
    for (var dataDir : admin("/raft/placement").json().get("dataDirs")) {
      if (dataDir.get("node").asText().equals(node.toString())
          && dataDir.get("state").asText().equals("up")) {
        return dataDir.get("peer").asText();
      }
    }
    return "";
  }

  /** Waits until a serving node leads the group. */
  ShopNode leaderOf(String group) throws Exception {
    return poll(
            () -> {
              var leader =
                  admin("/raft/status?group=" + group).json().path("leader").asText("none");
              for (var node : serving()) {
                if (peerOf(node).equals(leader)) {
                  return Optional.of(node);
                }
              }
              return Optional.<ShopNode>empty();
            },
            Optional::isPresent)
        .orElseThrow();
  }

  /** Waits until replicas and leaders are spread over the serving nodes. */
  void awaitBalanced() throws Exception {
    poll(
        () -> admin("/raft/placement").json(),
        placement ->
            placement.path("balanced").asBoolean()
                && placement.path("dataDirs").findValues("replicas").stream()
                        .filter(count -> count.asInt() > 0)
                        .count()
                    == serving().size());
    report("%s are balanced", serving());
  }

  /**
   * Waits for a condition at a pace that does not load the nodes. Fails if a node ends by itself.
   */
  <T> T poll(Callable<T> value, Predicate<? super T> condition) throws Exception {
    var pause = new AtomicLong();
    return awaitValue(
        Duration.ofMinutes(4), // Five cold JVMs can take two minutes to start on two busy cores.
        () -> {
          runFor(Duration.ofMillis(pause.getAndSet(300)));
          return value.call();
        },
        condition);
  }

  /** Lets the present situation last, and requires that no node ends by itself meanwhile. */
  void runFor(Duration duration) throws Exception {
    var began = System.nanoTime();
    awaitUntil(() -> {
      for (var node : nodes.values()) {
        node.checkExit();
      }
      return System.nanoTime() - began >= duration.toNanos();
    });
  }

  /** Like {@link #report}, but only after 20 s without a report. */
  void reportProgress(String format, Object... arguments) {
    if (Instant.now().isAfter(reportedAt.plusSeconds(20))) {
      report(format, arguments);
    }
  }

  void report(String format, Object... arguments) {
    reportedAt = Instant.now();
    System.out.printf(
        "%tT %s: %s%n", LocalTime.now(), directory.getFileName(), format.formatted(arguments));
  }

  @Override
  public void close() {
    nodes.values().forEach(ShopNode::kill);
    Runtime.getRuntime().removeShutdownHook(killAtExit);
    Host.run("rm", "-rf", directory.resolve("data").toString());
  }
}
