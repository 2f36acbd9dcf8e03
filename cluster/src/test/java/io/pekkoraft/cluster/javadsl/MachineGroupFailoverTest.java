package io.pekkoraft.cluster.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LocalCluster;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.GroupState;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.javadsl.RaftClient;
import io.pekkoraft.javadsl.RaftGroup;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs a machine group on three real nodes of a Pekko Cluster without the journal. */
class MachineGroupFailoverTest {
  @Test
  @DisplayName("a machine group keeps its state and accepts commands when its leader's node dies")
  void killedLeader(@TempDir Path directory) throws Exception {
    try (var cluster = new LocalCluster(directory, "pekko-raft.client.timeout = 50s")) {
      cluster.configureSeedNodes();
      cluster.startThree();
      var groups = new HashMap<String, RaftGroup>();
      for (var id : cluster.ids()) {
        groups.put(id, ClusterRaft.get(cluster.system(id)).init("sum", SumMachine::new));
      }
      assertThat(await(RaftClient.start(groups.get("n1")).propose(new Add(40)))).isEqualTo(40);

      cluster.kill(awaitValue(() -> nodeOfLeader(cluster), Optional::isPresent).orElseThrow());

      var client = RaftClient.start(groups.get(cluster.ids().getFirst()));
      assertThat(await(client.propose(new Add(2)))).isEqualTo(42);
      assertThat(await(groups.get(cluster.ids().getLast()).read(new Get()))).isEqualTo(42);
    }
  }

  /** Empty until all replicas are healthy, because a new group waits for all its founders. */
  private static Optional<String> nodeOfLeader(LocalCluster cluster) throws Exception {
    var groups = await(ClusterMonitor.get(cluster.system("n1")).freshStatus()).groups();
    if (!groups.stream().allMatch(group -> group.state() == GroupState.HEALTHY)) {
      return Optional.empty();
    }
    return groups.stream()
        .filter(group -> group.name().equals("sum"))
        .flatMap(group -> group.replicas().stream())
        .filter(ClusterStatus.Replica::leader)
        .map(ClusterStatus.Replica::node)
        .findFirst();
  }
}
