package io.pekkoraft.internal.core.common.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.nio.file.Path;
import java.util.Map;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UnknownSettingsCheckTest {
  private static Config section(String settings) {
    return ConfigFactory.parseString(settings)
        .withFallback(ConfigFactory.load().getConfig("pekko-raft"));
  }

  @Test
  @DisplayName("one error names all keys that are no settings")
  void namesAllUnknownKeys() {
    var section =
        section(
            "client.timeout = 1s, heartbeat = 1s, local-journal.dir = data,"
                + " persistence { namespace = a, query.max-offset-length = 1 }");
    assertThatThrownBy(() -> UnknownSettingsCheck.refuseInSection(section))
        .hasMessageContaining(
            "[pekko-raft.heartbeat, pekko-raft.local-journal.dir, pekko-raft.persistence.namespace,"
                + " pekko-raft.persistence.query.max-offset-length]");
  }

  @ParameterizedTest
  @DisplayName("the keys of dispatchers, priorities and plugins are known")
  @ValueSource(
      strings = {
        "dispatcher.thread-pool-executor.fixed-pool-size = 4",
        "own-dispatcher.type = PinnedDispatcher",
        "blocking-dispatcher = pekko.actor.default-blocking-io-dispatcher",
        "leadership.priorities.p1 = 1",
        "local-journal.recovery-event-timeout = 1m",
        "local-journal.event-adapters.own = com.example.Adapter"
      })
  void acceptsUnlistedKeys(String setting) {
    assertThatCode(() -> UnknownSettingsCheck.refuseInSection(section(setting)))
        .doesNotThrowAnyException();
  }

  @ParameterizedTest
  @DisplayName("the configurations of the library have no unknown keys")
  @ValueSource(strings = {"pekko-raft-node", "pekko-raft-test", "simulation"})
  void acceptsOwnConfigurations(String resource) {
    assertThatCode(() -> UnknownSettingsCheck.refuse(ConfigFactory.load(resource)))
        .doesNotThrowAnyException();
  }

  @ParameterizedTest
  @DisplayName("an actor system with an unknown setting does not start, and creates no file")
  @ValueSource(strings = {"in-memory.conf", "pekko-raft-node.conf"})
  void refusesTheStart(String resource, @TempDir Path directory) {
    var settings =
        Map.of(
            "pekko-raft.journal.dir",
            directory + "/misspelled",
            "pekko-raft.data-dir",
            directory + "/data",
            "pekko.remote.artery.canonical.hostname",
            "127.0.0.1",
            "pekko.remote.artery.canonical.port",
            "0");
    var config =
        ConfigFactory.load(
            ConfigFactory.parseMap(settings).withFallback(ConfigFactory.parseResources(resource)));
    assertThatThrownBy(() -> ActorSystem.create(Behaviors.empty(), "refused", config).terminate())
        .hasMessageContaining("[pekko-raft.journal.dir]");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  @DisplayName("an internal limit is refused as a setting, and accepted only in its own section")
  void limits() {
    var section =
        section(
            "wal.segment-size = 1 MiB, limits-for-tests { wal.segment-size = 1 MiB, wal.size = 1"
                + " }");
    assertThatThrownBy(() -> UnknownSettingsCheck.refuseInSection(section))
        .hasMessageContaining(
            "[pekko-raft.limits-for-tests.wal.size, pekko-raft.wal.segment-size]");
  }

  @Test
  @DisplayName("a simulation accepts the keys of internal limits, and no other unknown ones")
  void simulation() {
    var section = section("client.resend-after = 1s, journal.dir = data");
    assertThatThrownBy(() -> PeerSettings.create(InternalLimits.allowedIn(section)))
        .hasMessageContaining("[pekko-raft.journal.dir]");
  }
}
