package io.pekkoraft.tool.cli;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FreePorts;
import io.pekkoraft.LocalCluster;
import io.pekkoraft.SumMachine;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.cluster.javadsl.ClusterRaft;
import java.nio.file.Path;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code ctl} against three real nodes. {@link CtlTranscriptsTest} covers all commands. */
class CtlOverNodesTest {
  @Test
  @DisplayName("ctl status shows all nodes, and names one that has been killed")
  void killedNode(@TempDir Path directory) throws Exception {
    try (var cluster = new LocalCluster(directory, "")) {
      cluster.configureSeedNodes();
      cluster.startThree();
      for (var id : cluster.ids()) {
        ClusterRaft.get(cluster.system(id)).init("sum", SumMachine::new);
      }
      var port = FreePorts.next();
      await(RaftManagement.bind(cluster.system("n1"), "127.0.0.1", port));
      var status = new String[] {"ctl", "-e", "http://127.0.0.1:" + port, "status"};

      var healthy = awaitValue(() -> Shell.run(status), it -> it.out().contains("may fail: 1"));
      assertThat(healthy.out()).contains("n1", "n2", "n3");

      cluster.kill("n3");

      var degraded = awaitValue(() -> Shell.run(status), it -> it.out().contains("is down: n3"));
      assertThat(degraded.out()).containsPattern("n3 +down").contains("may fail: 0");
    }
  }
}
