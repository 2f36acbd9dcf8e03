package io.pekkoraft.cluster.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static io.pekkoraft.OutsideClients.seed;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.LocalCluster;
import io.pekkoraft.OutsideClients;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import io.pekkoraft.internal.cluster.node.ClusterNode;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.javadsl.RaftClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class OutsideClientOfClusterTest {
  @Test
  @DisplayName("an outside client follows a machine group's replicas, and sees no other group")
  void movingReplicas(@TempDir Path directory) throws Exception {
    try (var cluster = new LocalCluster(directory, LocalCluster.LONG_LEASE);
        var clients = new OutsideClients()) {
      cluster.configureSeedNodes();
      cluster.startThree();
      cluster.ids().forEach(id -> init(cluster, id));
      var outside = clients.start("");
      var client = RaftClient.connect(outside, "sum", seed(cluster.address("n1")));
      var sum = await(client.propose(new Add(1)));

      var placement =
          RaftClient.connect(outside, "raft-placement", seed(cluster.address("n1")))
              .withTimeout(Duration.ofMillis(100));
      awaitValue(
          () -> await(placement.read(new Get()).handle((_, failure) -> failure.getMessage())),
          message -> message.contains("The node runs no peer of this group"));

      cluster.start("n4");
      init(cluster, "n4");
      var operations =
          ClusterNode.placementOf(cluster.system("n2")).orElseThrow().operations().orElseThrow();
      await(operations.setDraining("n1", true));
      while (!replicas(cluster).equals(List.of("n2", "n3", "n4"))) {
        assertThat(await(client.propose(new Add(1)))).isEqualTo(++sum);
      }

      var late = RaftClient.connect(outside, "sum", seed(cluster.address("n1")));
      assertThat(await(late.propose(new Add(1))))
          .as("through a seed without a replica")
          .isEqualTo(++sum);
      cluster.stop("n1");
      assertThat(await(client.propose(new Add(1)))).isEqualTo(++sum);
    }
  }

  private static void init(LocalCluster cluster, String id) {
    ClusterRaft.get(cluster.system(id)).init("sum", SumMachine::new);
  }

  private static List<String> replicas(LocalCluster cluster) throws Exception {
    return await(ClusterMonitor.get(cluster.system("n2")).freshStatus()).groups().stream()
        .filter(group -> group.name().equals("sum"))
        .flatMap(group -> group.replicas().stream().map(ClusterStatus.Replica::node))
        .sorted()
        .toList();
  }
}
