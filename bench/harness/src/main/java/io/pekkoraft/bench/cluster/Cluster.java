package io.pekkoraft.bench.cluster;

import io.pekkoraft.bench.load.Workload;
import io.pekkoraft.bench.peers.PeerOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/** The processes of one system: one for each peer, and a client if a workload needs one. */
public final class Cluster implements AutoCloseable {
  /** The longest wait for a leader, a commit or a reply. */
  static final Duration LIMIT = Duration.ofMinutes(1);

  /** Each cluster uses other ports, because those of the previous one may still be in use. */
  private static final int FIRST_PORT = 20_000;

  public static final int MAX_PEERS = 9;

  private static final int PORTS = (MAX_PEERS + 1) * PeerOptions.PORTS;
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
  private final Settings settings;
  private final int firstPort;
  private final Path data;
  private final Preload preload;

  /** The peers in the order of their numbers, and then the client. */
  private final List<RemotePeer> processes = new CopyOnWriteArrayList<>();

  /**
   * @param electionTimeout empty for the default of each system
   * @param data the directory for the logs of the peers, on the disk to be measured
   * @param logs the directory for the output of the processes
   */
  public record Settings(int peers, Optional<Duration> electionTimeout, Path data, Path logs) {}

  /** Starts no process yet. */
  public Cluster(RaftSystem system, Settings settings) throws IOException {
    var number = STARTED.getAndIncrement();
    this.system = system;
    this.settings = settings;
    this.firstPort = FIRST_PORT + number % PORT_RANGES * PORTS;
    this.data = Files.createDirectories(settings.data().resolve("cluster-" + number));
    this.preload = new Preload(data, /* counts= */ true);
    OPEN.add(this);
  }

  /** Starts all peers, with the data of those that have been killed. Does not wait for a leader. */
  public void startPeers() throws IOException, InterruptedException {
    while (processes.size() < settings.peers()) {
      startProcess();
    }
    for (var peer : processes) {
      peer.awaitStarted();
    }
  }

  private synchronized RemotePeer startProcess() throws IOException {
    if (shuttingDown) {
      throw failure("can't start a process, because the benchmark is ending");
    }
    var number = processes.size() + 1;
    var directory = Files.createDirectories(data.resolve("" + number));
    var options =
        new PeerOptions(number, settings.peers(), firstPort, directory, settings.electionTimeout());
    var log = settings.logs().resolve(system.fileName() + "-" + number + ".log");
    processes.add(RemotePeer.start(system, options, preload.launcher(), log));
    return processes.getLast();
  }

  /** Waits until the group that serves the workload has a leader. */
  RemotePeer leader(Workload workload) throws InterruptedException {
    var deadline = System.nanoTime() + LIMIT.toNanos();
    while (System.nanoTime() - deadline < 0) {
      for (var peer : peers()) {
        if (Boolean.parseBoolean(peer.ask("leads " + workload, LIMIT))) {
          return peer;
        }
      }
      TimeUnit.MILLISECONDS.sleep(20);
    }
    throw failure("has had no leader for " + LIMIT.toSeconds() + " s");
  }

  /** The process that sends the requests of the workload. */
  RemotePeer caller(Workload workload, RemotePeer leader) throws IOException, InterruptedException {
    if (workload.caller().hasOwnProcess() && !system.implementation().isServer()) {
      if (processes.size() == settings.peers()) {
        startProcess().awaitStarted();
      }
      return processes.getLast();
    }
    return workload.caller() == Workload.Caller.FOLLOWER ? followers(leader).getFirst() : leader;
  }

  private List<RemotePeer> peers() {
    return processes.stream().limit(settings.peers()).toList();
  }

  List<RemotePeer> followers(RemotePeer leader) {
    return peers().stream().filter(peer -> peer != leader).toList();
  }

  List<RemotePeer> processes() {
    return processes;
  }

  /** The ids of the JVMs, and of the servers that they have started. */
  List<Long> pids() {
    return processes.stream()
        .flatMap(process -> Stream.of(process.pid(), process.serverPid()))
        .distinct()
        .toList();
  }

  RaftSystem system() {
    return system;
  }

  Preload preload() {
    return preload;
  }

  IllegalStateException failure(String problem) {
    return new IllegalStateException(system.name() + " " + problem + "; see " + settings.logs());
  }

  /** Suspends the JVMs. A separate server keeps running, because its clock would show the pause. */
  public void pause() throws IOException, InterruptedException {
    preload.pause(processes.stream().map(RemotePeer::pid).toList());
  }

  public void resume() throws IOException {
    preload.resume();
  }

  /** Kills all processes, and keeps their data. */
  synchronized void kill() {
    processes.forEach(RemotePeer::end);
    processes.clear();
  }

  /** Ends all processes and deletes their data. */
  @Override
  public synchronized void close() {
    if (OPEN.remove(this)) {
      kill();
      delete(data);
    }
  }

  public static void delete(Path directory) {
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
