package io.pekkoraft.internal.core.common.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PeerSettingsTest {
  private static PeerSettings settingsWith(String text) {
    return PeerSettings.create(
        ConfigFactory.parseString(text).withFallback(ConfigFactory.load().getConfig("pekko-raft")));
  }

  @Test
  @DisplayName("overrides change only the settings that they name, and an unknown key is rejected")
  void overrides() {
    var kit = ActorTestKit.create(ConfigFactory.load());
    try {
      var text = "client.timeout = 1 minute, leadership.priorities.p1 = 2";
      assertThat(PeerSettings.create(kit.system(), ConfigFactory.parseString(text)))
          .usingRecursiveComparison()
          .ignoringFields("config")
          .isEqualTo(settingsWith(text))
          .isNotEqualTo(settingsWith(""));
      assertThatThrownBy(() ->
              PeerSettings.create(kit.system(), ConfigFactory.parseString("client.time = 1s")))
          .hasMessageContaining("[pekko-raft.client.time]");
    } finally {
      kit.shutdownTestKit();
    }
  }

  @Test
  @DisplayName("an internal limit is no setting")
  void internalLimits() {
    assertThatThrownBy(() -> settingsWith("max-apply-batch = 1"))
        .hasMessageContaining("[pekko-raft.max-apply-batch]");
  }

  @Test
  @DisplayName("internal limits give way to a setting that they would contradict")
  void derivedLimits() {
    var settings = settingsWith("snapshots.max-entries = 5, proposals.max-command-size = 100 MiB");
    assertThat(settings.snapshots().policy().minEntries()).isEqualTo(5);
    assertThat(settings.proposals().maxPendingBytes()).isEqualTo(100 << 20);
  }

  @ParameterizedTest
  @DisplayName("a value out of range is rejected")
  @ValueSource(
      strings = {
        "heartbeat-interval = 100ms",
        "heartbeat-interval = 0s",
        "election-timeout.max = 100ms",
        "proposals.max-command-size = 3 GiB",
        "client.timeout = 0s",
        "snapshots.max-log-size = 1 MiB",
        "snapshots.max-entries = 0"
      })
  void outOfRange(String setting) {
    var config =
        ConfigFactory.parseString(setting)
            .withFallback(ConfigFactory.load("in-memory.conf").getConfig("pekko-raft"));
    assertThatThrownBy(() -> PeerSettings.create(config))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("pekko-raft." + setting.split("[. ]")[0]);
  }

  @Test
  @DisplayName("the error for a value out of range names the setting and its value")
  void errorNamesSettingAndValue() {
    assertThatThrownBy(() -> settingsWith("heartbeat-interval = 1s"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("pekko-raft.heartbeat-interval = 1000ms: ");
  }
}
