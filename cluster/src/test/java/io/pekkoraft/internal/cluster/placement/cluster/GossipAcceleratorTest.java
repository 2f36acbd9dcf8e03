package io.pekkoraft.internal.cluster.placement.cluster;

import static io.pekkoraft.Futures.awaitUntil;

import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.Slow;
import java.nio.file.Path;
import java.util.List;
import org.apache.pekko.cluster.Cluster;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
class GossipAcceleratorTest {
  @Test
  @DisplayName("a change of the membership reaches all nodes without Pekko's periodic gossip")
  void converges(@TempDir Path directory) throws Exception {
    try (var systems = new PersistenceSystems(directory)) {
      var settings = "pekko.cluster.gossip-interval = 1h";
      var nodes =
          List.of(
              systems.startNode("n1", "store", settings),
              systems.startNode("n2", "store", settings));

      for (var node : nodes) {
        awaitUntil(() -> {
          var state = Cluster.get(node).state();
          return state.members().size() == 2 && GossipAccelerator.isStable(state);
        });
      }
    }
  }
}
