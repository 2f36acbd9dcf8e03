package io.pekkoraft.tool.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.tls.Certificates;
import java.nio.file.Path;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MigrationNodeTest {
  private static final String CLUSTER = "include \"pekko-raft-cluster\"\n";

  @Test
  @DisplayName("the node of a cluster with certificates uses TLS, as the application's does")
  void tls(@TempDir Path directory) {
    var tls = Certificates.in(directory, "--node", "n1=127.0.0.1").settings("n1");

    var settings = MigrationNode.settingsFor(ConfigFactory.parseString(CLUSTER + tls));

    assertThat(settings.getString("pekko.remote.artery.transport")).isEqualTo("tls-tcp");
  }

  @Test
  @DisplayName("a cluster without seed nodes is refused")
  void noSeedNodes() {
    assertThatThrownBy(() -> MigrationNode.start(ConfigFactory.parseString(CLUSTER)))
        .hasMessageContaining("Set pekko.cluster.seed-nodes");
  }
}
