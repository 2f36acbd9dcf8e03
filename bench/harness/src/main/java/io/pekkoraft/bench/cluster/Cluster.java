package io.pekkoraft.bench.cluster;

import io.pekkoraft.bench.load.ResourceUsage;
import io.pekkoraft.bench.load.Workload;
import io.pekkoraft.bench.peers.PeerOptions;
import io.pekkoraft.bench.results.Measurement;
import io.pekkoraft.bench.results.Metric;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

/** A running group of one system, with a process for each peer or one for all. */
public final class Cluster implements AutoCloseable {
  /** The longest wait for a leader, a commit or a reply. */
  private static final Duration LIMIT = Duration.ofMinutes(1);

  private static final Duration WITHOUT_QUORUM = Duration.ofSeconds(2);
  private static final int RECOVERED_ENTRIES = 1_000_000;

  /** A group that has just started may change its leader once more. */
  private static final Duration STABLE_AFTER = Duration.ofMillis(1500);

  /** Each cluster uses other ports, because those of the previous one may still be in use. */
  private static final int FIRST_PORT = 20_000;

  public static final int MAX_PEERS = 10;

  private static final int PORTS = MAX_PEERS * PeerOptions.PORTS;
  private static final int PORT_RANGES = 100;
  private static final AtomicInteger STARTED = new AtomicInteger();

  /** The clusters to close when this process ends. */
  private static final Set<Cluster> OPEN = ConcurrentHashMap.newKeySet();

  private static volatile boolean shuttingDown;

  static {
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(() -> {
              shuttingDown = true;
              OPEN.forEach(Cluster::close);
            }));
  }

  private final RaftSystem system;
  private final Directories directories;
  private final List<PeerOptions> options;
  private final List<RemotePeer> peers = new CopyOnWriteArrayList<>();

  /**
   * @param modules the directory that contains the module of each system
   * @param data the directory for the logs of the peers, on the disk to be measured
   * @param logs the directory for the output of the processes
   */
  public record Directories(Path modules, Path data, Path logs) {}

  private Cluster(RaftSystem system, Directories directories, List<PeerOptions> options) {
    this.system = system;
    this.directories = directories;
    this.options = options;
  }

  /** Starts all peers and waits for a leader. */
  public static Cluster start(
      RaftSystem system, Directories directories, Optional<Duration> electionTimeout)
      throws IOException, InterruptedException {
    var number = STARTED.getAndIncrement();
    var data = directories.data().resolve(ProcessHandle.current().pid() + "-" + number);
    var first =
        new PeerOptions(
            1,
            system.peers(),
            FIRST_PORT + number % PORT_RANGES * PORTS,
            data.resolve("1"),
            electionTimeout);
    var options =
        first.numbers().stream()
            .limit(system.processes())
            .map(peer ->
                new PeerOptions(
                    peer,
                    system.peers(),
                    first.firstPort(),
                    data.resolve("" + peer),
                    electionTimeout))
            .toList();
    var cluster = new Cluster(system, directories, options);
    OPEN.add(cluster);
    try {
      cluster.startPeers();
      cluster.leader();
      TimeUnit.NANOSECONDS.sleep(STABLE_AFTER.toNanos());
      return cluster;
    } catch (IOException | InterruptedException | RuntimeException e) {
      cluster.close();
      throw e;
    }
  }

  private void startPeers() throws IOException, InterruptedException {
    for (var peer : options) {
      startPeer(peer);
    }
    for (var peer : peers) {
      peer.awaitStarted();
    }
  }

  private synchronized void startPeer(PeerOptions peer) throws IOException {
    if (shuttingDown) {
      throw new IllegalStateException(
          "Can't start peer "
              + peer.number()
              + " of "
              + system.name()
              + ": the benchmark is ending.");
    }
    var log = directories.logs().resolve(system.fileName() + "-" + peer.number() + ".log");
    peers.add(RemotePeer.start(system, peer, directories.modules(), log));
  }

  private RemotePeer leader() throws InterruptedException {
    var deadline = System.nanoTime() + LIMIT.toNanos();
    while (System.nanoTime() - deadline < 0) {
      for (var peer : peers) {
        if (Boolean.parseBoolean(peer.ask("is-leader", LIMIT))) {
          return peer;
        }
      }
      TimeUnit.MILLISECONDS.sleep(20);
    }
    throw new IllegalStateException(
        system.name()
            + " has had no leader for "
            + LIMIT.toSeconds()
            + " s; see "
            + directories.logs());
  }

  private List<RemotePeer> without(RemotePeer leader) {
    return peers.stream().filter(peer -> peer != leader).toList();
  }

  /**
   * Runs a load on the leader.
   *
   * @param warmUp the part of the load before the measurement
   * @param measured the duration of the measurement
   */
  public Measurement load(Workload workload, Duration warmUp, Duration measured)
      throws InterruptedException {
    var result =
        leader().ask(loadCommand(workload, warmUp, measured), LIMIT.plus(warmUp).plus(measured));
    return Measurement.parse(result);
  }

  /**
   * Writes this number of commands as fast as possible.
   *
   * @param attempts how often the writing may begin, because an election can interrupt it
   */
  public void fill(int commands, int payloadBytes, int attempts) throws InterruptedException {
    for (var attempt = 1; attempt <= attempts; attempt++) {
      var command = "fill " + commands + " " + payloadBytes;
      if (Boolean.parseBoolean(leader().ask(command, LIMIT.multipliedBy(10)))) {
        return;
      }
    }
    throw new IllegalStateException(
        system.name()
            + " has failed to write "
            + commands
            + " commands; see "
            + directories.logs());
  }

  /**
   * Waits until the processes have finished their background work, such as snapshots, but for at
   * most 20 seconds. They count as idle when they use less than a quarter of one processor.
   *
   * @return the processor time that they have used until then
   */
  public Duration awaitIdle() throws InterruptedException {
    var pids = peers.stream().flatMap(RemotePeer::pids).toList();
    var busy = Duration.ZERO;
    for (var sample = 0; sample < 40; sample++) {
      var before = ResourceUsage.of(pids);
      TimeUnit.MILLISECONDS.sleep(500);
      var used = ResourceUsage.of(pids).minus(before);
      if (used.cpuNanos() < used.wallNanos() / 4) {
        break;
      }
      busy = busy.plusNanos(used.cpuNanos());
    }
    return busy;
  }

  private String loadCommand(Workload workload, Duration warmUp, Duration measured) {
    var pids = peers.stream().flatMap(RemotePeer::pids).map(String::valueOf);
    return String.join(
        " ",
        "load",
        workload.format(),
        "" + warmUp.toMillis(),
        "" + measured.toMillis(),
        pids.collect(Collectors.joining(",")));
  }

  /** Counts the reads that the leader serves while all followers are stopped with SIGSTOP. */
  public Measurement readWithoutQuorum() throws IOException, InterruptedException {
    var leader = leader();
    var pids = without(leader).stream().map(peer -> "" + peer.serverPid()).toList();
    // The shell continues the followers even if this process is killed meanwhile.
    var pause =
        new ProcessBuilder(
                "sh",
                "-c",
                "kill -STOP $@ && echo stopped; sleep "
                    + (WITHOUT_QUORUM.toSeconds() + 1)
                    + "; kill -CONT $@",
                "pause")
            .redirectError(ProcessBuilder.Redirect.INHERIT);
    pause.command().addAll(pids);
    var paused = pause.start();
    try (var output = paused.inputReader(StandardCharsets.UTF_8)) {
      if (!"stopped".equals(output.readLine())) {
        throw new IllegalStateException(
            "Can't pause the followers of "
                + system.name()
                + ", processes "
                + pids
                + ", with kill -STOP.");
      }
      // Replies that the followers have sent before may still arrive.
      TimeUnit.MILLISECONDS.sleep(200);
      var reads = leader.ask("count-reads " + WITHOUT_QUORUM.toMillis(), LIMIT);
      paused.waitFor();
      return new Measurement().with(Metric.READS_WITHOUT_QUORUM, Long.parseLong(reads));
    }
  }

  /**
   * Kills the leader under a steady load, and waits until another peer has committed a command. The
   * cluster can't be used afterwards.
   */
  public Measurement failOver(Workload workload) throws InterruptedException {
    var leader = leader();
    var steady = Workload.of(Workload.Operation.WRITE, workload.payloadBytes());
    leader.send(loadCommand(steady, Duration.ZERO, LIMIT));
    // The leader must not always be killed at the same time after a heartbeat.
    TimeUnit.MILLISECONDS.sleep(ThreadLocalRandom.current().nextInt(1500, 2500));
    leader.killServer();
    var killed = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
    var survivors = without(leader);
    survivors.forEach(peer -> peer.send("next-commit " + workload.payloadBytes()));
    var deadline = System.nanoTime() + LIMIT.toNanos();
    while (System.nanoTime() - deadline < 0) {
      for (var peer : survivors) {
        var committed = peer.poll();
        if (committed.isPresent()) {
          return new Measurement()
              .with(Metric.FAIL_OVER, (Long.parseLong(committed.get()) - killed) / 1e3);
        }
      }
      TimeUnit.MILLISECONDS.sleep(5);
    }
    throw new IllegalStateException(
        system.name()
            + " has committed nothing for "
            + LIMIT.toSeconds()
            + " s after its leader was killed; see "
            + directories.logs());
  }

  /**
   * Fills the logs, kills all peers, and measures the time that the first one needs to read its
   * log.
   */
  public Measurement recover(Workload workload) throws IOException, InterruptedException {
    fill(RECOVERED_ENTRIES, workload.payloadBytes(), /* attempts= */ 1);
    peers.forEach(RemotePeer::end);
    peers.clear();
    startPeers();
    return new Measurement().with(Metric.RECOVERY, peers.get(0).recovery().toNanos() / 1e9);
  }

  /** Ends all processes and deletes their data. */
  @Override
  public synchronized void close() {
    if (!OPEN.remove(this)) {
      return;
    }
    peers.forEach(RemotePeer::end);
    delete(options.get(0).directory().getParent());
  }

  /** Deletes the data of benchmarks that were killed. */
  public static void deleteLeftovers(Path data) throws IOException {
    try (var clusters = Files.list(data)) {
      for (var cluster : clusters.toList()) {
        var pid = Long.parseLong(cluster.getFileName().toString().split("-")[0]);
        if (ProcessHandle.of(pid).isEmpty()) {
          delete(cluster);
        }
      }
    }
  }

  private static void delete(Path directory) {
    if (!Files.exists(directory)) {
      return;
    }
    try (var files = Files.walk(directory)) {
      for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("Can't delete " + directory, e);
    }
  }
}
