package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The ticket office demo on three nodes in separate processes. */
@Timeout(600)
@FullTier
class TicketOfficeNodesTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  private static final int EXIT_CODE_DOWNED = 6;

  private static final long SEED = Long.getLong("nodes.seed", System.nanoTime());
  private static final long KILL_PHASE_SECONDS = Long.getLong("nodes.seconds", 0);

  private static final String[] JVM_OPTIONS =
      Stream.concat(
              Stream.of(DemoProcess.LONG_TIMEOUTS),
              Stream.of(
                  "-Dpekko-raft.event-store.groups=2",
                  // The cluster downs an unreachable node after 5 s instead of the default 20 s.
                  "-Dpekko.cluster.split-brain-resolver.stable-after=5s"))
          .toArray(String[]::new);

  @TempDir private Path data;

  @Test
  @DisplayName(
      "with one node killed and another one removed from the cluster, each seat is sold once")
  void sellsEachSeatOnceUnderFaults() throws Exception {
    var random = new Random(SEED);
    try (var cluster = new NodeCluster(data, JVM_OPTIONS)) {
      String[] arguments = {"--sharding", "--plain"};
      cluster.startAll(arguments);
      requireSaleStatus(cluster, "n1", "/plain/shows/hamlet/seats/A1?customer=ann", 200);
      requireSaleStatus(cluster, "n2", "/plain/shows/hamlet/seats/A1?customer=bob", 409);
      requireSaleStatus(cluster, "n1", "/shows/hamlet/seats/A1?customer=ann", 200);

      var load = new SeatLoad(cluster, SEED);
      var deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(KILL_PHASE_SECONDS);
      for (var round = 0; round < 1 || System.nanoTime() < deadline; round++) {
        var victim = round % 2 == 0 ? "n1" : "n2"; // n1 created the cluster.
        cluster.kill(victim);
        var startNanos = System.nanoTime();
        var survivor = cluster.idsExcept(victim).get(random.nextInt(2));
        requireSaleStatus(cluster, survivor, "/shows/hamlet/seats/A1?customer=bob", 409);
        requireSaleStatus(
            cluster, survivor, "/shows/probe-" + round + "/seats/A1?customer=ann", 200);
        System.out.println(
            victim
                + " is killed: the next sale succeeds after "
                + (System.nanoTime() - startNanos) / 1_000_000
                + " ms");
        cluster.start(victim, arguments);
        cluster.awaitStarted(victim);
        // The next node is killed only after this one serves requests again.
        requireSaleStatus(cluster, victim, "/shows/probe-" + round + "/seats/A1?customer=bob", 409);
      }

      cluster.signal("n3", "STOP");
      cluster.awaitLine("n1", ":" + cluster.port("n3") + "\\D.* removed, previous status \\[Down");
      requireSaleStatus(cluster, "n1", "/shows/hamlet/seats/A2?customer=ann", 200);
      cluster.signal("n3", "CONT");
      cluster.awaitLine("n3", "n3 was removed from the cluster");
      assertThat(cluster.awaitExit("n3")).isEqualTo(EXIT_CODE_DOWNED);
      cluster.start("n3", arguments);
      cluster.awaitStarted("n3");
      requireSaleStatus(cluster, "n3", "/shows/hamlet/seats/A2?customer=bob", 409);

      assertThat(load.acknowledged()).isPositive();
      System.out.println("acknowledged: " + load.acknowledged() + ", seed " + SEED);
      load.requireLinearizable();
    }
  }

  /**
   * Repeats a sale until it succeeds (200) or is refused (409), and asserts the expected status.
   */
  private static void requireSaleStatus(NodeCluster cluster, String node, String path, int expected)
      throws Exception {
    var startNanos = System.nanoTime();
    for (; ; ) {
      var status = trySale(cluster, node, path);
      if (status == 200 || status == 409) {
        assertThat(status).describedAs(path).isEqualTo(expected);
        return;
      }
      assertThat(System.nanoTime() - startNanos)
          .describedAs("waiting for %s to answer %s%n%s", node, path, cluster.logs())
          .isLessThan(TIMEOUT.toNanos());
      NodeCluster.sleepBetweenPolls();
    }
  }

  /** Returns the HTTP status, or 0 if there is no response. */
  private static int trySale(NodeCluster cluster, String node, String path)
      throws InterruptedException {
    try {
      return cluster.send(node, "POST", path, "", Duration.ofSeconds(10)).statusCode();
    } catch (IOException e) {
      return 0;
    }
  }
}
