package io.pekkoraft.tool.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.Futures;
import io.pekkoraft.tls.Certificates;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class MigrationNodeTest {
  private static final String CLUSTER = "include \"pekko-raft\"\n";

  @Test
  @DisplayName("the node of a cluster with certificates uses TLS, as the application's does")
  void tls(@TempDir Path directory) {
    var tls = Certificates.in(directory, "--node", "n1=127.0.0.1").settings("n1");

    var settings = MigrationNode.settingsFor(ConfigFactory.parseString(CLUSTER + tls));

    assertThat(settings.getString("pekko.remote.artery.transport")).isEqualTo("tls-tcp");
  }

  @Test
  @DisplayName("an unfinished copy does not reach the application's archive")
  void noArchive() {
    var settings =
        MigrationNode.settingsFor(
            ConfigFactory.parseString("pekko-raft.archive.location = shared"));

    assertThat(settings.getString("pekko-raft.archive.location")).isEqualTo("off");
  }

  @Test
  @DisplayName("a cluster without seed nodes is refused")
  void noSeedNodes() {
    assertThatThrownBy(() -> MigrationNode.start(ConfigFactory.parseString(CLUSTER)))
        .hasMessageContaining("Set pekko.cluster.seed-nodes");
  }

  @Test
  @DisplayName("an include that can't be found is refused, also within another include")
  void missingInclude(@TempDir Path directory) throws Exception {
    var file = Files.writeString(directory.resolve("app.conf"), "include \"node\"").toFile();
    for (var missing :
        List.of("\"absent\"", "\"absent.conf\"", "classpath(\"absent\")", "file(\"absent\")")) {
      Files.writeString(directory.resolve("node.conf"), "include " + missing);
      assertThatThrownBy(() -> RequiredIncludes.parse(file), missing)
          .hasMessageContainingAll("absent", "beside it");
    }
    Files.writeString(directory.resolve("node.conf"), CLUSTER);
    assertThat(RequiredIncludes.parse(file).getString("pekko.actor.provider")).isEqualTo("cluster");
  }

  @Test
  @DisplayName("the settings in a named block reach the command through the file of the guide")
  void namedBlock(@TempDir Path directory) throws Exception {
    Files.writeString(
        directory.resolve("application.conf"),
        "shop { include classpath(\"pekko-raft\"), pekko-raft.data-dir = own }");
    var lifting = "include \"application\", pekko = ${shop.pekko}, pekko-raft = ${shop.pekko-raft}";
    var file = Files.writeString(directory.resolve("migration.conf"), lifting).toFile();

    var settings = MigrationNode.settingsFor(RequiredIncludes.parse(file));

    assertThat(settings.getString("pekko.actor.provider")).isEqualTo("cluster");
    assertThat(settings.getString("pekko-raft.data-dir")).isEqualTo("own");
  }

  @Test
  @DisplayName(
      "a node of a migration ends instead of joining the cluster of the running application")
  void runningApplication(@TempDir Path directory) throws Exception {
    var port = FreePorts.next();
    var settings =
        CLUSTER
            + """
            pekko.remote.artery.canonical { hostname = 127.0.0.1, port = %s }
            pekko.cluster.seed-nodes = ["pekko://shop@127.0.0.1:%s"]
            pekko-raft { data-dir = "%s", placement { role = "%s", replicas = 1 } }
            """;
    // The node starts first. Otherwise the refusal may end it before its start has returned.
    try (var node =
            MigrationNode.startForCopy(
                ConfigFactory.parseString(
                    settings.formatted(FreePorts.next(), port, directory.resolve("b"), "absent")));
        var application =
            MigrationNode.start(
                ConfigFactory.parseString(
                    settings.formatted(port, port, directory.resolve("a"), "")))) {
      Futures.await(node.system().getWhenTerminated());

      assertThat(CoordinatedShutdown.get(node.system()).getShutdownReason())
          .contains(CoordinatedShutdown.incompatibleConfigurationDetectedReason());
      assertThat(application.system().getWhenTerminated()).isNotDone();
    }
  }
}
