package io.pekkoraft.internal.cluster.placement.cluster;

import static io.pekkoraft.Futures.awaitUntil;

import io.pekkoraft.FullTier;
import io.pekkoraft.LocalCluster;
import java.nio.file.Path;
import java.util.List;
import org.apache.pekko.cluster.Cluster;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class GossipAcceleratorTest {
  @Test
  @DisplayName("a change of the membership reaches all nodes without Pekko's periodic gossip")
  void converges(@TempDir Path directory) throws Exception {
    try (var cluster = new LocalCluster(directory, "pekko.cluster.gossip-interval = 1h")) {
      var nodes = List.of(cluster.start("n1"), cluster.start("n2"));

      for (var node : nodes) {
        awaitUntil(() -> {
          var state = Cluster.get(node).state();
          return state.members().size() == 2 && GossipAccelerator.isStable(state);
        });
      }
    }
  }
}
