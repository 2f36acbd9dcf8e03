package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.testkit.EvolutionTest.Add;
import io.pekkoraft.testkit.EvolutionTest.Orders;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the test kit with the configuration of an application that uses the journal. */
class NodeConfigTest {
  @Test
  @DisplayName("a serializer finds its own settings, even if others lack a variable")
  void settingsOfSerializers() {
    var application =
        ConfigFactory.parseString(
            """
            include "pekko-raft"
            pekko-raft.data-dir = ${NO_SUCH_VARIABLE}
            database.password = ${NO_SUCH_VARIABLE}
            own-serializer.buffer = 64
            """);
    assertThat(NodeConfig.serialization(application).resolve().getInt("own-serializer.buffer"))
        .isEqualTo(64);
  }

  @Test
  @DisplayName("the settings of a cluster node supply serializers, but its store is not opened")
  void settingsOfNode(@TempDir Path data, @TempDir Path recorded) {
    var node =
        ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", data.toString()))
            .withFallback(ConfigFactory.load("pekko-raft"));

    Evolution.of(new Orders()).withConfig(node).record(recorded, new Add(1));

    assertThat(data).isEmptyDirectory();
  }
}
