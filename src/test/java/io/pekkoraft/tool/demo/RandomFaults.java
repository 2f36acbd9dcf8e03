package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Kills or pauses a random node of the ticket office every 5 s, in the background. A killed node is
 * started again at once, and a pause ends before the next fault. The next fault does not wait for a
 * restart, so several nodes may be down at the same time.
 */
final class RandomFaults implements AutoCloseable {
  private static final Duration INTERVAL = Duration.ofSeconds(5);
  private static final int MIN_PAUSE_MILLIS = 500;
  private static final int MAX_PAUSE_MILLIS = 4500;

  private final NodeCluster cluster;
  private final Random random;
  private final SortedSet<String> nodes;
  private final ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();
  private final Future<?> faults;
  private int kills;
  private int pauses;
  private int exits;

  /** Begins to inject faults into the running nodes of a cluster. */
  RandomFaults(NodeCluster cluster, long seed) {
    this.cluster = cluster;
    this.random = new Random(seed);
    this.nodes = new TreeSet<>(cluster.ids());
    this.faults =
        executor.scheduleAtFixedRate(this::inject, 0, INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Injects faults into a further node, whose process must have been started. */
  void include(String id) {
    betweenFaults(() -> nodes.add(id));
  }

  /** Injects no further faults into a node. Returns when the node is not paused. */
  void exclude(String id) {
    betweenFaults(() -> nodes.remove(id));
  }

  private void betweenFaults(Runnable action) {
    CompletableFuture.runAsync(action, executor).join();
  }

  private void inject() {
    restartExitedNodes();
    var victim = List.copyOf(nodes).get(random.nextInt(nodes.size()));
    if (random.nextBoolean()) {
      kills++;
      restart(victim);
    } else {
      pauses++;
      pause(victim, random.nextInt(MIN_PAUSE_MILLIS, MAX_PAUSE_MILLIS));
    }
  }

  /** A node exits when the cluster has downed it. A service manager would then start it again. */
  private void restartExitedNodes() {
    for (var id : nodes) {
      if (cluster.hasExited(id)) {
        exits++;
        restart(id);
      }
    }
  }

  private void restart(String id) {
    cluster.kill(id);
    cluster.start(id, "--sharding");
  }

  private void pause(String id, long millis) {
    cluster.signal(id, "STOP");
    try {
      TimeUnit.MILLISECONDS.sleep(millis);
    } catch (InterruptedException e) {
      throw new IllegalStateException("Interrupted while " + id + " was paused", e);
    }
    cluster.signal(id, "CONT");
  }

  /** Ends the faults, and fails if they have ended earlier because of an exception. */
  @Override
  public void close() {
    var wasRunning = faults.cancel(false);
    betweenFaults(() -> {}); // Waits for the end of a pause.
    executor.shutdown();
    if (!wasRunning) {
      assertThat(faults).as("the injection of faults").succeedsWithin(Duration.ZERO);
    }
    System.out.printf("kills: %d, pauses: %d, exits: %d%n", kills, pauses, exits);
  }
}
