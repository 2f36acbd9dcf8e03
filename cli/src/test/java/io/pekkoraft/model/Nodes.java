package io.pekkoraft.model;

import static io.pekkoraft.Futures.await;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FreePorts;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.admin.health.Health;
import io.pekkoraft.internal.node.operator.PlacementAdmin;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.store.javadsl.RaftStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.projection.ProjectionBehavior;

/**
 * The cluster of the model test: real nodes in this JVM, configured as the user guide describes.
 * After a restore, the test bootstraps a new cluster, which is a new instance of this class.
 */
final class Nodes implements AutoCloseable {
  static final int COUNT = Integer.getInteger("model.nodes", 3);

  /** How long a request may keep failing before the cluster counts as stuck. */
  private static final Duration PATIENCE = Duration.ofMinutes(3);

  private static final Executor RETRY_DELAY =
      CompletableFuture.delayedExecutor(150, TimeUnit.MILLISECONDS);

  private static final String SETTINGS =
      """
      include "pekko-raft"
      include "long-timeouts"
      pekko {
        remote.artery.canonical.hostname = "127.0.0.1"
        cluster.jmx.enabled = off
        # So that a killed node does not leave the cluster in order.
        coordinated-shutdown { run-by-actor-system-terminate = off, run-by-jvm-shutdown-hook = off }
      }
      pekko-raft {
        downing.trust-refused-connections = on # Otherwise each kill would cost a lease.
        monitoring.metrics = micrometer
        limits-for-tests.wal.segment-size = 256 KiB
        archive.interval = 500ms
        event-store {
          min-free-space = 16 MiB
          scrub.interval = 2s
        }
        limits-for-tests.event-store.scrub.rate = 64 MiB
      }
      """;

  /** Something that an application or an operator asks of a node, and may repeat. */
  interface Request<T> {
    T sendTo(ActorSystem<?> node) throws Exception;
  }

  private final Path directory;
  private final int groups;
  private final List<Integer> ports = Stream.generate(FreePorts::next).limit(COUNT).toList();
  private final Map<Integer, ActorSystem<?>> running = new ConcurrentHashMap<>();
  private final AtomicInteger turn = new AtomicInteger();
  private final Map<Integer, Trail.Release> releases = new ConcurrentHashMap<>();
  private final Map<Integer, List<ActorRef<ProjectionBehavior.Command>>> trails = new HashMap<>();
  private boolean runsProjections;

  Nodes(Path directory, int groups, Trail.Release release) {
    this.directory = directory;
    this.groups = groups;
    all().forEach(node -> releases.put(node, release));
  }

  private static List<Integer> all() {
    return IntStream.range(0, COUNT).boxed().toList();
  }

  List<Path> dataDirs() {
    return all().stream().map(node -> directory.resolve("n" + node)).toList();
  }

  String archive() {
    return directory.resolve("archive").toString();
  }

  synchronized void start(int node) {
    var own =
        Map.of(
            "pekko.remote.artery.canonical.port",
            ports.get(node),
            "pekko.cluster.seed-nodes",
            ports.stream().map(port -> "pekko://model@127.0.0.1:" + port).toList(),
            "pekko-raft.placement.node-name",
            "n" + node,
            "pekko-raft.event-store.groups",
            groups,
            "pekko-raft.data-dir",
            dataDirs().get(node).toString(),
            "pekko-raft.archive.location",
            archive());
    var config =
        ConfigFactory.parseMap(own)
            .withFallback(ConfigFactory.parseString(SETTINGS))
            .withFallback(ConfigFactory.systemProperties())
            .withFallback(ConfigFactory.defaultReferenceUnresolved())
            .resolve();
    running.put(node, ActorSystem.create(Behaviors.empty(), "model", config));
    if (runsProjections) {
      startProjections(node, running.get(node));
    }
  }

  /** Starts them on the running nodes, and on each node that starts later. */
  synchronized void startProjections() {
    runsProjections = true;
    running.forEach(this::startProjections);
  }

  private void startProjections(int node, ActorSystem<?> system) {
    Tally.startProjections(node, system);
    trails.put(node, releases.get(node).startOn(node, system));
  }

  /** Replaces a node's instances of {@link Trail}, and does not wait until they have stopped. */
  synchronized void deploy(int node, Trail.Release release) {
    trails.get(node).forEach(instance -> instance.tell(ProjectionBehavior.stopMessage()));
    releases.put(node, release);
    trails.put(node, release.startOn(node, running.get(node)));
  }

  /** Of the first node, and between two steps of all. */
  Trail.Release release() {
    return releases.get(0);
  }

  Trail.Release releaseOn(ActorSystem<?> node) {
    return releases.get(ports.indexOf(node.address().getPort().orElseThrow()));
  }

  void startAll() {
    all().forEach(this::start);
  }

  /** Stops a node without a handover, and without leaving the cluster. */
  void kill(int node) {
    PersistenceSystems.stop(remove(node));
  }

  void killAll() {
    var systems = List.copyOf(running.keySet()).stream().map(this::remove).toList();
    systems.forEach(ActorSystem::terminate);
    systems.forEach(PersistenceSystems::stop);
  }

  /** Stops a node as SIGTERM does. */
  void stop(int node) throws Exception {
    var system = remove(node);
    CoordinatedShutdown.get(system).runAll(CoordinatedShutdown.unknownReason());
    await(system.getWhenTerminated());
  }

  private synchronized ActorSystem<?> remove(int node) {
    return running.remove(node);
  }

  void deleteDisk(int node) throws IOException {
    try (var files = Files.walk(dataDirs().get(node))) {
      for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  /** On a starved machine, a node may lose its lease. It is then restarted, as in production. */
  private synchronized void restartDownedNodes() {
    running.forEach((node, system) -> {
      if (system.whenTerminated().isCompleted()) {
        System.out.println("n" + node + " has stopped by itself, and is restarted.");
        start(node);
      }
    });
  }

  /** Sends a request through the nodes in turn until it succeeds. A failed assertion ends it. */
  <T> T ask(Request<T> request) throws Exception {
    return ask(() -> turn.getAndIncrement() % COUNT, request);
  }

  /** Asks each node until its answer satisfies a condition. */
  <T> void awaitOnEach(Request<T> request, Predicate<T> condition) throws Exception {
    for (var number : all()) {
      ask(
          () -> number,
          node -> {
            var answer = request.sendTo(node);
            retryUnless(condition.test(answer), "n" + number + " answers " + answer);
            return answer;
          });
    }
  }

  private <T> T ask(IntSupplier node, Request<T> request) throws Exception {
    var deadline = Interval.now().plus(PATIENCE);
    while (true) {
      try {
        var system = running.get(node.getAsInt());
        retryUnless(system != null, "the node is down");
        return request.sendTo(system);
      } catch (ExecutionException | TimeoutException | RuntimeException e) {
        if (Interval.now().isAfter(deadline)) {
          throw new AssertionError("A request has kept failing for " + PATIENCE, e);
        }
        restartDownedNodes();
        await(CompletableFuture.runAsync(() -> {}, RETRY_DELAY));
      }
    }
  }

  /** Lets {@link #ask} repeat the request unless a condition holds. */
  static void retryUnless(boolean condition, Object found) {
    if (!condition) {
      throw new IllegalStateException("Still waiting: " + found);
    }
  }

  /** Waits for what an operator checks before the next node may stop or lose its disk. */
  void awaitHealthy() throws Exception {
    awaitOnEach(node -> Cluster.get(node).selfMember().status(), MemberStatus.up()::equals);
    awaitOnEach(node -> await(Health.get(node).ready()).problems(), List::isEmpty);
    awaitOnEach(node -> await(PlacementAdmin.of(node).status()).moves(), List::isEmpty);
    awaitOnEach(
        node -> await(ClusterMonitor.get(node).status()),
        status -> status.condition() == ClusterStatus.Condition.HEALTHY);
  }

  /** The node that leads the first event group. */
  int leader() throws Exception {
    return ask(node -> {
      var status = await(ClusterMonitor.get(node).status());
      return status.groups().stream()
          .filter(group -> group.name().equals(RaftStore.groupName(0)))
          .flatMap(group -> group.replicas().stream())
          .filter(ClusterStatus.Replica::leader)
          .map(replica -> Integer.valueOf(replica.node().substring("n".length())))
          .findFirst()
          .orElseThrow();
    });
  }

  @Override
  public void close() {
    killAll();
  }
}
