package io.pekkoraft.process;

import io.pekkoraft.ChildJvm;
import io.pekkoraft.FreePorts;
import io.pekkoraft.Repository;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import scheduler.SchedulerNode;

/**
 * One process of the sample {@link SchedulerNode}, and what it has logged. Its class path has only
 * the dependencies that docs/reference/dependencies.md names for a cluster with the console and
 * PCollections. In particular, it has no RocksDB.
 */
class SchedulerProcess {
  private static final Pattern STEP =
      Pattern.compile("(Started|Finished|Refused) job (\\d+) with token (\\d+)\\.");
  private static final Pattern REPORT =
      Pattern.compile("Leading in term (\\d+): (\\d+) jobs have finished");
  private static final Pattern PERIOD = Pattern.compile("The report for (\\S+) is complete");
  private static final Pattern LOCKS_LEADER =
      Pattern.compile("locks/\\S+ is LEADER in term (\\d+)");

  /** The documented dependencies, and the jars that they bring, apart from those for LMDB. */
  private static final Pattern JARS =
      Pattern.compile(
          "(pekko-(actor|actor-typed|cluster|cluster-tools|cluster-typed|coordination"
              + "|distributed-data|http|http-core|parsing|persistence|persistence-query"
              + "|persistence-typed|pki|protobuf-v3|remote|serialization-jackson|slf4j|stream"
              + "|stream-typed)_|netty-(buffer|codec|common|handler|resolver|transport"
              + "|transport-native-unix-common)-4|scala-library|config-|ssl-config|reactive-streams"
              + "|pcollections-|jackson-|paranamer|lz4-|agrona|asn-one|parboiled|jspecify|slf4j-api|logback-).*");

  /** What a worker has logged. */
  record Step(String action, long job, long token) {}

  /** What the leader's job has logged. */
  record Report(SchedulerProcess node, long term, long finished) {}

  private final Path directory;
  private final int number;
  private final int port = FreePorts.next();
  private final int httpPort = FreePorts.next();
  private volatile Process process;

  /**
   * @param directory for the logs and the data of all nodes
   * @param number from 1 to 3
   */
  SchedulerProcess(Path directory, int number) {
    this.directory = directory;
    this.number = number;
  }

  /** Starts the process, which appends to the log of the node's earlier processes. */
  void start(List<? extends SchedulerProcess> seedNodes, Map<String, String> environment)
      throws IOException {
    var command =
        ChildJvm.command(
            "-Xmx256m",
            "-Xmn64m",
            "-XX:+ExitOnOutOfMemoryError",
            "-DNODE=" + number,
            "-Dpekko.remote.artery.canonical.port=" + port,
            "-Dpekko-raft.http.port=" + httpPort,
            "-Dpekko-raft.data-dir=" + dataDirectory(),
            "-Dpekko-raft.placement.allow-ephemeral-storage=on",
            "-Dlogback.configurationFile=" + ShopNode.RESOURCES.resolve("logback.xml"),
            "-Djava.io.tmpdir=" + Files.createDirectories(directory.resolve("data/tmp")));
    for (var i = 0; i < seedNodes.size(); i++) {
      SchedulerProcess seed = seedNodes.get(i);
      command.add(
          "-Dpekko.cluster.seed-nodes.%d=pekko://scheduler@127.0.0.1:%d".formatted(i, seed.port));
    }
    command.addAll(List.of("-cp", classPath(), SchedulerNode.class.getName()));
    var builder = new ProcessBuilder(command);
    builder.environment().putAll(environment);
    process =
        builder
            .redirectErrorStream(true)
            .redirectOutput(Redirect.appendTo(file(".log").toFile()))
            .start();
  }

  private static String classPath() {
    var entries =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(
                it -> Repository.isModule(it) || JARS.matcher(new File(it).getName()).matches());
    return Stream.concat(Stream.of(ShopNode.RESOURCES.toString()), entries)
        .collect(Collectors.joining(File.pathSeparator));
  }

  Path dataDirectory() {
    return directory.resolve("data/" + this);
  }

  /** The address of the console, the health checks and the routes for ctl. */
  String endpoint() {
    return "http://127.0.0.1:" + httpPort;
  }

  void pause() {
    Host.shell("kill -STOP %d", process.pid());
  }

  void resume() {
    Host.shell("kill -CONT %d", process.pid());
  }

  void kill() {
    if (process != null) {
      process.destroyForcibly().onExit().join();
      process = null;
    }
  }

  /** Whether the process has exited although the test has not killed it. */
  boolean hasFailed() {
    return process != null && !process.isAlive();
  }

  List<MatchResult> logged(Pattern line) {
    try {
      var log = new String(Files.readAllBytes(file(".log")));
      return line.matcher(log).results().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  List<Step> steps() {
    return logged(STEP).stream()
        .map(it -> new Step(it.group(1), number(it, 2), number(it, 3)))
        .toList();
  }

  long count(String action) {
    return steps().stream().filter(step -> step.action().equals(action)).count();
  }

  List<Report> reports() {
    return logged(REPORT).stream()
        .map(it -> new Report(this, number(it, 1), number(it, 2)))
        .toList();
  }

  /** The ends of the periods whose reports this node has completed. */
  List<String> periods() {
    return logged(PERIOD).stream().map(it -> it.group(1)).toList();
  }

  /** The last term in which this node has led the group of the locks; 0 if it never has. */
  long lastTermAsLeaderOfLocks() {
    return logged(LOCKS_LEADER).stream().mapToLong(it -> number(it, 1)).max().orElse(0);
  }

  private static long number(MatchResult match, int group) {
    return Long.parseLong(match.group(group));
  }

  /** A file of this node, beside its log. */
  Path file(String suffix) {
    return directory.resolve(this + suffix);
  }

  @Override
  public String toString() {
    return "n" + number;
  }
}
