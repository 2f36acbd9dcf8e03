package io.pekkoraft.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.PersistenceSystems;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@FullTier
class ClusterModeCheckTest {
  @TempDir Path directory;
  @AutoClose private PersistenceSystems systems;

  @BeforeEach
  void create() {
    systems = new PersistenceSystems(directory);
  }

  private static String freeAddress() {
    return "\npekko.remote.artery.canonical { hostname = 127.0.0.1, port = %d }\n"
        .formatted(FreePorts.next());
  }

  @ParameterizedTest
  @DisplayName("a job with a cluster's settings, but without the cluster, gets no store of its own")
  @ValueSource(
      strings = {
        "include \"pekko-raft\", pekko.actor.provider = local",
        "include \"pekko-raft\", pekko.actor.provider = local, pekko-raft.temporary-data-dir = on",
        "include \"pekko-raft\", include \"pekko-raft-node\"",
        "pekko.cluster.seed-nodes = [\"pekko://app@127.0.0.1:1\"]",
        "pekko.cluster.downing-provider-class = other",
        "pekko-raft.placement.role = store"
      })
  void sideJob(String settings) {
    assertThatThrownBy(() -> systems.start("job", settings + freeAddress()))
        .hasMessageContaining("join it: set pekko.actor.provider = cluster");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  @DisplayName("a test may switch the application's cluster off")
  void testStore() {
    var settings =
        "include \"pekko-raft\", include \"pekko-raft-test\", pekko.actor.provider = local";

    assertThat(Node.find(systems.start("test", settings))).isPresent();
  }

  @Test
  @DisplayName("an application without a cluster is told what to write, before a file is created")
  void noCluster() {
    var include = "include classpath(\"pekko-raft\")";
    assertThatThrownBy(() -> systems.start("app", include + freeAddress()))
        .hasMessageContainingAll("classpath(\"pekko-raft-persistence\")", "joins in its code");
    assertThat(directory).isEmptyDirectory();

    var joinsInCode =
        systems.start("app", include + freeAddress() + "pekko.actor.provider = cluster");
    assertThat(Node.find(joinsInCode)).isPresent();
  }
}
