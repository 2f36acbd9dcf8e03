package io.pekkoraft.guide;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.UserPages;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import java.nio.file.Path;
import java.util.List;
import org.apache.pekko.cluster.typed.Cluster;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the example job from docs/journal/stored-data.md, with the settings that the page shows. */
@FullTier
class BonusJobTest {
  private static final String CLUSTER =
      """
      include "pekko-raft"
      pekko-raft.placement { replicas = 1, node-name = n1 }
      pekko.remote.artery.canonical { hostname = 127.0.0.1, port = %1$s }
      pekko.cluster { seed-nodes = ["pekko://app@127.0.0.1:%1$s"], jmx.enabled = off }
      pekko.coordinated-shutdown.phases.cluster-exiting.timeout = 60s
      """;

  @Test
  @DisplayName("a job reads the application's journal, writes through its entities, and leaves")
  void joinsAndLeaves(@TempDir Path directory) throws Exception {
    var documented = UserPages.codeBlocks(Path.of("docs/journal/stored-data.md"), "hocon");
    var settings = CLUSTER.formatted(FreePorts.next()) + documented.get(0);
    var accounts = List.of("a", "b", "c");
    try (var systems = new PersistenceSystems(directory)) {
      var application =
          systems.start(
              "n1", settings + "pekko.coordinated-shutdown.run-by-actor-system-terminate = off");
      Account.init(application);
      for (var account : accounts) {
        await(BonusJob.payBonus(application, account));
      }

      var job = systems.start("job", settings + documented.get(1));
      await(BonusJob.run(job));
      await(job.getWhenTerminated());

      for (var account : accounts) {
        assertThat(await(BonusJob.payBonus(application, account)).cents()).isEqualTo(15);
      }
      assertThat(directory.resolve("job")).doesNotExist();
      awaitUntil(() -> Cluster.get(application).state().members().size() == 1);
      awaitValue(() -> await(ClusterMonitor.get(application).status()).problems(), List::isEmpty);
    }
  }
}
