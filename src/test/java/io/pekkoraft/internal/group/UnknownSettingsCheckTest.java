package io.pekkoraft.internal.group;

import static io.pekkoraft.internal.group.UnknownSettingsCheck.unknownKeys;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.javadsl.RaftGroup;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.LoggingTestKit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UnknownSettingsCheckTest {
  private static Config configWith(String settings) {
    return ConfigFactory.parseString("pekko-raft {" + settings + "}")
        .withFallback(ConfigFactory.load("in-memory.conf"));
  }

  @Test
  @DisplayName("keys that reference.conf does not define are unknown")
  void findsUnknownKeys() {
    var config = configWith("heartbeat = 1s, journal.directory = data, client.timeout = 1s");
    assertThat(unknownKeys(config))
        .containsExactly("pekko-raft.heartbeat", "pekko-raft.journal.directory");
  }

  @ParameterizedTest
  @DisplayName("the keys of dispatchers, priorities and the journal plugin are known")
  @ValueSource(
      strings = {
        "dispatcher.thread-pool-executor.fixed-pool-size = 4",
        "own-dispatcher.type = PinnedDispatcher",
        "leadership.priorities.p1 = 1",
        "local-journal.recovery-event-timeout = 1m",
        "local-journal.event-adapters.own = com.example.Adapter"
      })
  void acceptsFreeFormSections(String setting) {
    assertThat(unknownKeys(configWith(setting))).isEmpty();
  }

  @ParameterizedTest
  @DisplayName("the configurations of the library, the demos and the tests have no unknown keys")
  @ValueSource(
      strings = {
        "application",
        "pekko-raft-many-groups",
        "ticket-office-demo",
        "ticket-office-node",
        "in-memory-long-timeouts",
        "jdbc",
        "simulation"
      })
  void acceptsOwnConfigurations(String resource) {
    assertThat(unknownKeys(ConfigFactory.load(resource))).isEmpty();
  }

  @Test
  @DisplayName(
      "an actor system logs one warning for all unknown keys, even if it runs several groups")
  void warnsOnce() {
    var kit = ActorTestKit.create(configWith("first = 1, second = 2"));
    try {
      LoggingTestKit.warn("[pekko-raft.first, pekko-raft.second]")
          .expect(
              kit.system(),
              () -> {
                RaftGroup.spawn(kit.system(), "a", PeerId.setOf("p1"), SumMachine::new);
                return RaftGroup.spawn(kit.system(), "b", PeerId.setOf("p1"), SumMachine::new);
              });
    } finally {
      kit.shutdownTestKit();
    }
  }
}
