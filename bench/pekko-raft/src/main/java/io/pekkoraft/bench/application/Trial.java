package io.pekkoraft.bench.application;

import io.pekkoraft.bench.application.Load.Accounts;
import io.pekkoraft.bench.application.Load.Kind;
import io.pekkoraft.bench.application.Node.Outcome;
import io.pekkoraft.bench.load.ResourceUsage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import java.util.zip.DataFormatException;
import org.HdrHistogram.Histogram;

/** One cluster from its start to its end, with the ledger of all deposits that were sent to it. */
final class Trial implements AutoCloseable {
  private final Path data;
  private final Nodes nodes;
  private final Postgres postgres;
  private final Thread closeAtExit = new Thread(this::stop);
  private final Map<Accounts, Long> acknowledged = new EnumMap<>(Accounts.class);
  private final Map<Accounts, Long> unknown = new EnumMap<>(Accounts.class);
  private boolean isWarm;
  private String system;

  /**
   * @param parent the directory in which the data directory is created
   */
  Trial(Path parent, Path logs) throws IOException {
    this.data = Files.createTempDirectory(parent, "pekko-raft-bench").toAbsolutePath();
    this.nodes = new Nodes(logs);
    this.postgres = new Postgres(data);
    Runtime.getRuntime().addShutdownHook(closeAtExit);
  }

  void start(Backend backend, List<String> jvmOptions) throws IOException {
    system = backend.toString();
    if (backend == Backend.POSTGRES) {
      postgres.start();
    }
    nodes.start(backend, data, jvmOptions);
  }

  void addStandby() throws IOException {
    postgres.addStandby();
    system += "-standby";
  }

  String system() {
    return system;
  }

  Window measure(Case measured, Load load) throws IOException, DataFormatException {
    var pids = Stream.concat(nodes.pids().stream(), postgres.pids().stream()).toList();
    var before = ResourceUsage.of(pids);
    var busyBefore = busyNanos();
    var packetsBefore = sentPackets();
    var began = System.nanoTime();
    var outcomes = nodes.run(load);
    var seconds = (System.nanoTime() - began) / 1e9;
    var packets = sentPackets() - packetsBefore;
    var busy = busyNanos() - busyBefore;
    var used = ResourceUsage.of(pids).minus(before);

    var micros = new Histogram(2);
    var failures = new TreeMap<String, Long>();
    for (var outcome : outcomes) {
      micros.add(Histogram.decodeFromCompressedByteBuffer(ByteBuffer.wrap(outcome.micros()), 0));
      outcome.failures().forEach((name, count) -> failures.merge(name, count, Long::sum));
    }
    if (load.kind() == Kind.WRITE) {
      acknowledged.merge(load.accounts(), micros.getTotalCount(), Long::sum);
      unknown.merge(load.accounts(), sum(outcomes, Outcome::unknown), Long::sum);
    }
    double commands = Math.max(1, micros.getTotalCount());
    return new Window(
        system,
        measured,
        isWarm,
        load.millis() == 0
            ? micros.getTotalCount() / seconds
            : 1e3 * sum(outcomes, Outcome::inTime) / load.millis(),
        micros.getValueAtPercentile(50) / 1e3,
        micros.getValueAtPercentile(99) / 1e3,
        used.cpuNanos() / 1e3 / commands,
        100.0 * used.compilerNanos() / used.wallNanos(),
        Math.max(0, 100.0 * (busy - used.cpuNanos()) / used.wallNanos()),
        packets / commands,
        used.diskSyncs() / commands,
        sum(outcomes, Outcome::allocatedBytes) / 1024.0 / commands,
        failures,
        sum(outcomes, Outcome::elections),
        outcomes.stream().mapToLong(Outcome::heapBytes).max().orElseThrow() >> 20);
  }

  /** Marks all later windows as warm. */
  void markWarm() {
    isWarm = true;
  }

  /**
   * Reads every account. Deposits that have taken effect count as acknowledged from then on.
   *
   * @throws IllegalStateException unless the balances add up to the deposits
   */
  void audit() throws IOException {
    for (var accounts : acknowledged.keySet()) {
      var cents = sum(nodes.run(Load.onceEach(Kind.READ, accounts)), Outcome::cents);
      var surplus = cents - acknowledged.get(accounts);
      var addsUp = surplus >= 0 && surplus <= unknown.get(accounts);
      System.out.printf(
          "%s: %d accounts hold %d cents after %d acknowledged deposits and %d with an unknown"
              + " outcome: %s%n",
          system,
          accounts.count,
          cents,
          acknowledged.get(accounts),
          unknown.get(accounts),
          addsUp ? "correct" : "WRONG");
      if (!addsUp) {
        throw new IllegalStateException(system + " has lost or doubled deposits.");
      }
      acknowledged.put(accounts, cents);
      unknown.merge(accounts, -surplus, Long::sum);
    }
  }

  List<Long> liveHeapsMib() throws IOException {
    return nodes.liveHeapsMib();
  }

  /** The size of one node's event store, divided by the acknowledged deposits. */
  long storedBytesPerEvent() throws IOException {
    nodes.flushStateStores();
    try (var files = Files.list(data.resolve("n1/state"))) {
      return files
              .filter(file -> file.toString().endsWith(".sst"))
              .mapToLong(file -> file.toFile().length())
              .sum()
          / Math.max(1, acknowledged.values().stream().mapToLong(Long::longValue).sum());
    }
  }

  private static long sum(List<Outcome> outcomes, ToLongFunction<Outcome> value) {
    return outcomes.stream().mapToLong(value).sum();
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
    postgres.close();
    try (var files = Files.walk(data)) {
      files.sorted(Comparator.reverseOrder()).forEach(file -> file.toFile().delete());
    } catch (IOException e) {
      System.err.println("Can't delete " + data + ": " + e);
    }
  }
}
