package io.pekkoraft.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.settings.RaftSettings;
import io.pekkoraft.testkit.SimulatedEntities;
import io.pekkoraft.tool.cli.Shell;
import java.nio.file.Path;
import java.util.Map;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FormerSettingsTest {
  private static final String FORMER = "pekko-raft.journal.dir";
  private static final String REFUSAL =
      FORMER + " is no longer a setting: rename it to pekko-raft.data-dir.";

  @TempDir private Path directory;

  @ParameterizedTest
  @DisplayName("an actor system with a former setting does not start, and creates no file")
  @ValueSource(
      strings = {"in-memory.conf", "pekko-raft-persistence.conf", "pekko-raft-cluster.conf"})
  void actorSystem(String resource) {
    var settings =
        Map.of(
            FORMER,
            directory + "/old",
            "pekko-raft.data-dir",
            directory + "/new",
            "pekko.remote.artery.canonical.hostname",
            "127.0.0.1",
            "pekko.remote.artery.canonical.port",
            "0");
    var config =
        ConfigFactory.load(
            ConfigFactory.parseMap(settings).withFallback(ConfigFactory.parseResources(resource)));

    assertThatThrownBy(() -> ActorSystem.create(Behaviors.empty(), "former", config).terminate())
        .hasMessage(REFUSAL);
    assertThat(directory).isEmptyDirectory();
  }

  @ParameterizedTest
  @DisplayName("the command line refuses a former setting, and creates no file")
  @ValueSource(
      strings = {
        "demo --port 0",
        "demo --sharding --port 0",
        "node --id a --cluster a=127.0.0.1:1"
      })
  void commandLine(String command) {
    System.setProperty(FORMER, directory + "/old");
    ConfigFactory.invalidateCaches();
    try {
      var outcome =
          Shell.run((command.replace(' ', '\n') + "\n--data\n" + directory + "/new").split("\n"));

      assertThat(outcome.exits(1).err()).contains(REFUSAL);
      assertThat(directory).isEmptyDirectory();
    } finally {
      System.clearProperty(FORMER);
      ConfigFactory.invalidateCaches();
    }
  }

  @Test
  @DisplayName("a simulation refuses a former setting")
  void simulation() {
    assertThatThrownBy(
            () ->
                SimulatedEntities.simulation()
                    .settings("journal.dir = old")
                    .overSeeds(1, cluster -> {}))
        .hasStackTraceContaining(REFUSAL);
  }

  @Test
  @DisplayName("the include of the former transport is refused")
  void arteryInclude() {
    assertThatThrownBy(
            () ->
                RaftSettings.create(
                    ConfigFactory.load("pekko-raft-artery").getConfig("pekko-raft")))
        .hasMessageContainingAll("include of pekko-raft-artery", "second port");
  }

  @Test
  @DisplayName("one error names all former settings")
  void namesAll() {
    var section =
        ConfigFactory.parseString("state-store.copy-rate = 1M, sharding.moves-per-store = 1");

    assertThatThrownBy(() -> RaftSettings.create(section))
        .hasMessageContainingAll("event-store.copy-rate", "event-store.moves-per-node");
  }
}
