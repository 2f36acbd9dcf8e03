package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Network partitions between three nodes that run in separate processes. */
@FullTier
class PartitionTest {
  private static final long SEED = Long.getLong("nodes.seed", System.nanoTime());
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(10);

  @TempDir private Path data;

  @Test
  @DisplayName(
      "while a leader is cut off in one or both directions, or a follower in both, a write succeeds"
          + " within 10 s, and all operations are linearizable")
  void linearizableUnderPartitions() throws Exception {
    try (var cluster = NodeCluster.withLinks(data)) {
      cluster.startAll();
      cluster.awaitWrite(cluster.ids());
      var load = new KeyValueLoad(cluster, SEED);
      var links = cluster.links();

      var leader = cluster.awaitLeader("n1");
      links.isolate(leader);
      requirePromptRecovery(
          "the leader is isolated", cluster.awaitWrite(cluster.idsExcept(leader)));
      requireNotAcknowledged(cluster, leader);
      healAndAwaitWrite(cluster, leader);

      leader = cluster.awaitLeader("n1");
      for (var other : cluster.idsExcept(leader)) {
        links.cut(other, leader);
      }
      requirePromptRecovery(
          "the leader receives nothing", cluster.awaitWrite(cluster.idsExcept(leader)));
      healAndAwaitWrite(cluster, leader);

      leader = cluster.awaitLeader("n1");
      for (var other : cluster.idsExcept(leader)) {
        links.cut(leader, other);
      }
      requirePromptRecovery(
          "the leader sends nothing", cluster.awaitWrite(cluster.idsExcept(leader)));
      healAndAwaitWrite(cluster, leader);

      leader = cluster.awaitLeader("n1");
      var follower = cluster.idsExcept(leader).get(0);
      links.isolate(follower);
      requirePromptRecovery(
          "a follower is isolated", cluster.awaitWrite(cluster.idsExcept(follower)));
      healAndAwaitWrite(cluster, follower);

      assertThat(load.acknowledged()).isPositive();
      load.requireLinearizable();
    }
  }

  private static void requirePromptRecovery(String fault, Duration recoveryTime) {
    System.out.println(
        fault + ": the next write succeeds after " + recoveryTime.toMillis() + " ms");
    assertThat(recoveryTime).describedAs(fault + ", seed " + SEED).isLessThan(WRITE_TIMEOUT);
  }

  private static void requireNotAcknowledged(NodeCluster cluster, String isolated)
      throws Exception {
    var status = cluster.send(isolated, "PUT", "/kv/alone", "x", WRITE_TIMEOUT).statusCode();
    assertThat(status).as("a write to a node without a quorum").isIn(503, 504);
  }

  private static void healAndAwaitWrite(NodeCluster cluster, String id) throws Exception {
    cluster.links().heal();
    cluster.awaitWrite(List.of(id));
  }
}
