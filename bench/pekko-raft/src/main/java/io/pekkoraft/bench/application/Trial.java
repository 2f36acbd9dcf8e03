package io.pekkoraft.bench.application;

import io.pekkoraft.bench.application.Load.Accounts;
import io.pekkoraft.bench.application.Load.Kind;
import io.pekkoraft.bench.application.Node.Action;
import io.pekkoraft.bench.application.Node.Outcome;
import io.pekkoraft.bench.application.Node.Request;
import io.pekkoraft.bench.application.Node.Sent;
import io.pekkoraft.bench.cluster.Preload;
import io.pekkoraft.bench.cluster.Shell;
import io.pekkoraft.bench.load.ResourceUsage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/** One cluster from its start to its end, with the ledger of all deposits that were sent to it. */
final class Trial implements AutoCloseable {
  /** The ports of the first system, without their last digit. */
  private static final int FIRST_PORTS = 2470;

  private final Setup setup;
  private final int ports;
  private final Path data;
  private final Preload preload;
  private final Nodes nodes;
  private final Postgres postgres;
  private final Thread closeAtExit = new Thread(this::stop);
  private final Map<Accounts, Long> acknowledged = new EnumMap<>(Accounts.class);
  private final Map<Accounts, Long> unknown = new EnumMap<>(Accounts.class);
  private long taggedEvents;
  private Duration timeUnderLoad = Duration.ZERO;

  /**
   * @param number from 0; each system that runs at the same time has its own
   * @param parent the directory in which the data directory is created
   */
  Trial(Setup setup, int nodeCount, int number, Path parent, Path logs) throws IOException {
    this.setup = setup;
    this.ports = FIRST_PORTS + number;
    this.data = Files.createTempDirectory(parent, "pekko-raft-bench").toAbsolutePath();
    this.preload = new Preload(data, /* counts= */ false);
    this.nodes = new Nodes(nodeCount, logs.resolve(number + "-" + setup.backend()));
    this.postgres = new Postgres(data, 10 * ports + 5, preload.launcher());
    Runtime.getRuntime().addShutdownHook(closeAtExit);
  }

  Setup setup() {
    return setup;
  }

  @Override
  public String toString() {
    return setup.name();
  }

  /** Returns when each node has had its first reply. */
  void start(List<String> jvmOptions) throws IOException {
    if (setup.backend().isPostgres()) {
      postgres.start();
    }
    if (setup.backend() == Backend.POSTGRES_STANDBY) {
      postgres.addStandby();
    }
    var options = new ArrayList<>(jvmOptions);
    // A killed node leaves its copy of RocksDB's native library in the temporary directory.
    options.addAll(List.of("-DPORTS=" + ports, "-DDATA=" + data, "-Djava.io.tmpdir=" + data));
    nodes.start(setup, preload.launcher(), options);
  }

  private List<Long> pids() {
    return Stream.concat(nodes.pids().stream(), postgres.pids().stream()).toList();
  }

  /** Stops the processes, so that they cost the other systems nothing. */
  void pause() throws IOException, InterruptedException {
    preload.pause(pids());
  }

  /** Lets the processes continue at the time at which they were stopped. */
  void resume() throws IOException {
    preload.resume();
  }

  void addStandby() throws IOException {
    postgres.addStandby();
  }

  void removeStandby() throws IOException {
    postgres.removeStandby();
  }

  void analyze() throws IOException {
    if (setup.backend().isPostgres()) {
      postgres.analyze();
    }
  }

  void leastSyncTime(Duration time) {
    preload.leastSyncTime(time);
  }

  long taggedEvents() {
    return taggedEvents;
  }

  Duration timeUnderLoad() {
    return timeUnderLoad;
  }

  Window measure(Case measured, Load load) throws Exception {
    return measure(measured, load, () -> nodes.askAll(Request.of(Action.LOAD, load)));
  }

  /** The load has no gap until a condition holds, which is tested once a second. */
  Window measureUntil(Case measured, Load load, Callable<Boolean> condition) throws Exception {
    var endless = load.lasting(Integer.MAX_VALUE);
    return measure(
        measured,
        endless,
        () -> {
          var outcomes = new ArrayList<>(nodes.askAll(Request.of(Action.BEGIN_LOAD, endless)));
          do {
            TimeUnit.SECONDS.sleep(1);
          } while (!condition.call());
          outcomes.addAll(nodes.askAll(Request.of(Action.END_LOAD, 0)));
          return outcomes;
        });
  }

  private Window measure(Case measured, Load load, Callable<List<Outcome>> sender)
      throws Exception {
    var hasProjection = measured == Case.PROJECTION_256;
    if (hasProjection) {
      nodes.ask(0, Request.of(Action.FOLLOW, 0));
    }
    var costs = new Costs();
    var began = System.nanoTime();
    var sent =
        costs.add(sender.call()).stream().map(Outcome::sent).filter(Objects::nonNull).toList();
    var nanos = System.nanoTime() - began;
    timeUnderLoad = timeUnderLoad.plusNanos(nanos);

    var micros = new Histogram(2);
    var failures = new TreeMap<String, Long>();
    for (var share : sent) {
      micros.add(Histogram.decodeFromCompressedByteBuffer(ByteBuffer.wrap(share.micros()), 0));
      share.failures().forEach((name, count) -> failures.merge(name, count, Long::sum));
    }
    var count = micros.getTotalCount();
    if (load.kind() != Kind.READ) {
      var deposits = load.kind().deposits();
      acknowledged.merge(load.accounts(), deposits * count, Long::sum);
      unknown.merge(load.accounts(), deposits * sum(sent, Sent::unknown), Long::sum);
      taggedEvents += load.kind() == Kind.UNTAGGED_WRITE ? 0 : deposits * count;
    }
    var delay =
        hasProjection
            ? costs.add(List.of(nodes.ask(0, Request.of(Action.CATCH_UP, count)))).get(0).answer()
            : 0;
    var perSecond =
        load.millis() == 0
            ? 1e9 * count / nanos
            : sent.stream().mapToDouble(share -> 1e9 * share.inTime() / share.nanos()).sum();
    return costs.window(measured, count, perSecond, micros, delay, failures);
  }

  /** Sends no commands for that long. The costs in the result are totals. */
  Window measureIdle(Duration time) throws IOException, InterruptedException {
    var costs = new Costs();
    TimeUnit.NANOSECONDS.sleep(time.toNanos());
    costs.add(nodes.askAll(Request.of(Action.NOTHING, 0)));
    return costs.window(Case.RATE_500, 0, 0, new Histogram(2), 0, Map.of());
  }

  /** Each node reads the events in turn, because one of them may be the leader. */
  Window rebuild(long events) throws IOException {
    var costs = new Costs();
    var nanos = 0L;
    for (var node = 0; node < nodes.count(); node++) {
      nanos +=
          costs.add(List.of(nodes.ask(node, Request.of(Action.REBUILD, events)))).get(0).answer();
    }
    costs.add(nodes.askAll(Request.of(Action.NOTHING, 0)));
    var count = nodes.count() * events;
    return costs.window(Case.REBUILD, count, 1e9 * count / nanos, new Histogram(2), 0, Map.of());
  }

  /**
   * @param node from 0
   */
  Views.Result run(int node, Views.Task task) throws IOException {
    return nodes.ask(node, Request.of(task)).ofTask();
  }

  Window measure(int node, Views.Build build) throws IOException {
    var costs = new Costs();
    var built = costs.add(List.of(nodes.ask(node, Request.of(build)))).get(0).ofTask();
    costs.add(nodes.askAll(Request.of(Action.NOTHING, 0)));
    var perSecond = 1e9 * built.events() / built.nanos();
    return costs.window(Case.REBUILD, built.events(), perSecond, new Histogram(2), 0, Map.of());
  }

  /** The node that leads the first event group, from 0. */
  int leader() throws IOException {
    return (int) nodes.ask(0, Request.of(Action.FIND_LEADER, 0)).answer();
  }

  /**
   * Transfers the leadership of the first event group.
   *
   * @param peer the position of the successor among the group's peers, from 0
   */
  void transferLeadership(int peer) throws IOException {
    nodes.ask(0, Request.of(Action.TRANSFER_LEADERSHIP, peer));
  }

  /** Moves the event stores' data from memory to files. */
  void flush() throws IOException {
    nodes.ask(0, Request.of(Action.FLUSH, 0));
  }

  void dumpFlightRecordings() throws IOException {
    nodes.dumpFlightRecordings();
  }

  /** What the system uses from the creation of this object on. */
  private final class Costs {
    private final List<Outcome> outcomes = new ArrayList<>();
    private final List<Long> servers = postgres.pids();
    private final ResourceUsage nodesBefore;
    private final ResourceUsage serversBefore;
    private final long busyBefore;
    private final long packetsBefore;
    private final Map<Long, FileWrites> writtenBefore = new HashMap<>();

    Costs() throws IOException {
      nodes.askAll(Request.of(Action.NOTHING, 0)); // Later outcomes count from here.
      nodesBefore = ResourceUsage.of(nodes.pids());
      serversBefore = ResourceUsage.of(servers);
      busyBefore = busyNanos();
      packetsBefore = sentPackets();
      for (var pid : nodes.pids()) {
        writtenBefore.put(pid, FileWrites.of(pid));
      }
    }

    List<Outcome> add(List<Outcome> more) {
      outcomes.addAll(more);
      return more;
    }

    Window window(
        Case measured,
        long count,
        double perSecond,
        Histogram micros,
        long delayMillis,
        Map<String, Long> failures)
        throws IOException {
      var packets = sentPackets() - packetsBefore;
      var busy = busyNanos() - busyBefore;
      var used = ResourceUsage.of(nodes.pids()).minus(nodesBefore);
      var serverNanos = Math.max(0, ResourceUsage.of(servers).minus(serversBefore).cpuNanos());
      var cpuNanos = used.cpuNanos() + serverNanos;

      double commands = Math.max(1, count);
      var threads =
          outcomes.stream().flatMap(outcome -> outcome.threads().values().stream()).toList();
      var threadMicros = new TreeMap<>(Map.of("PostgreSQL", serverNanos / 1e3 / commands));
      threads.forEach(
          group -> threadMicros.merge(group.group(), group.nanos() / 1e3 / commands, Double::sum));
      var messages = new TreeMap<String, Double>();
      for (var outcome : outcomes) {
        outcome
            .messages()
            .forEach((kind, sent) -> messages.merge(kind, sent / commands, Double::sum));
      }
      var nodeCosts = new ArrayList<Window.NodeCost>();
      for (var pid : nodes.pids()) {
        var own =
            outcomes.stream()
                .filter(outcome -> outcome.pid() == pid)
                .flatMap(outcome -> outcome.threads().values().stream())
                .mapToLong(ThreadUsage.Used::ownNanos)
                .sum();
        nodeCosts.add(
            new Window.NodeCost(own, FileWrites.of(pid).bytesSince(writtenBefore.get(pid))));
      }
      return new Window(
          setup.name(),
          measured,
          count,
          used.wallNanos() / 1e9,
          perSecond,
          micros.getValueAtPercentile(50) / 1e3,
          micros.getValueAtPercentile(99) / 1e3,
          micros.getMaxValue() / 1e3,
          delayMillis,
          cpuNanos / 1e3 / commands,
          threadMicros,
          100.0 * used.compilerNanos() / used.wallNanos(),
          Math.max(0, 100.0 * (busy - cpuNanos) / used.wallNanos()),
          packets / commands,
          used.diskSyncs() / commands,
          messages,
          sum(threads, ThreadUsage.Used::allocatedBytes) / 1024.0 / commands,
          failures,
          sum(outcomes, Outcome::elections),
          outcomes.stream().mapToLong(Outcome::heapBytes).max().orElseThrow() >> 20,
          nodeCosts);
    }
  }

  /**
   * Reads every account. Deposits that have taken effect count as acknowledged from then on.
   *
   * @return the sum of all balances
   * @throws IllegalStateException unless the balances add up to the deposits
   */
  long audit(Report report) throws IOException {
    for (var accounts : acknowledged.keySet()) {
      var cents =
          sum(
              nodes.askAll(Request.of(Action.LOAD, Load.onceEach(Kind.READ, accounts))),
              outcome -> outcome.sent().cents());
      var surplus = cents - acknowledged.get(accounts);
      var addsUp = surplus >= 0 && surplus <= unknown.get(accounts);
      report.note(
          "%s: %d accounts hold %d cents after %d acknowledged deposits and %d with an unknown"
              + " outcome: %s",
          this,
          accounts.count,
          cents,
          acknowledged.get(accounts),
          unknown.get(accounts),
          addsUp ? "correct" : "WRONG");
      if (!addsUp) {
        throw new IllegalStateException(this + " has lost or doubled deposits.");
      }
      acknowledged.put(accounts, cents);
      unknown.merge(accounts, -surplus, Long::sum);
    }
    return acknowledged.values().stream().mapToLong(Long::longValue).sum();
  }

  List<Long> liveHeapsMib() throws IOException {
    return nodes.askAll(Request.of(Action.COLLECT, 0)).stream()
        .map(outcome -> outcome.heapBytes() >> 20)
        .toList();
  }

  /** What the busiest node has written to files since its start, divided by all events. */
  long writtenBytesPerEvent() throws IOException {
    var most = 0L;
    for (var pid : nodes.pids()) {
      most = Math.max(most, FileWrites.of(pid).bytesSince(FileWrites.NONE));
    }
    return most / taggedEvents;
  }

  /** The size of one node's event store, divided by the acknowledged deposits. */
  long storedBytesPerEvent() throws IOException {
    flush();
    try (var files = Files.walk(data.resolve("n1/state"))) {
      return files
              .filter(file -> file.toString().endsWith(".sst"))
              .mapToLong(file -> file.toFile().length())
              .sum()
          / Math.max(1, acknowledged.values().stream().mapToLong(Long::longValue).sum());
    }
  }

  private static <T> long sum(List<T> parts, ToLongFunction<T> value) {
    return parts.stream().mapToLong(value).sum();
  }

  /** The time of all cores in the states user, nice, system, irq, softirq and steal. */
  private static long busyNanos() throws IOException {
    var ticks = Files.readAllLines(Path.of("/proc/stat")).get(0).split(" +");
    return Stream.of(1, 2, 3, 6, 7, 8)
        .mapToLong(column -> TimeUnit.MILLISECONDS.toNanos(10 * Long.parseLong(ticks[column])))
        .sum();
  }

  private static long sentPackets() throws IOException {
    var tcp =
        Files.readAllLines(Path.of("/proc/net/snmp")).stream()
            .filter(line -> line.startsWith("Tcp:"))
            .map(line -> List.of(line.split(" ")))
            .toList();
    return Long.parseLong(tcp.get(1).get(tcp.get(0).indexOf("OutSegs")));
  }

  @Override
  public void close() {
    Runtime.getRuntime().removeShutdownHook(closeAtExit);
    stop();
  }

  private void stop() {
    nodes.close();
    try {
      resume();
      postgres.close();
      Shell.run(data.getParent(), List.of("rm", "-rf", data.toString()));
    } catch (IOException e) {
      System.err.println("Can't delete " + data + ": " + e);
    }
  }
}
