package io.pekkoraft.internal.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class NodeSettingsTest {
  private static NodeSettings settingsWith(String settings) {
    return NodeSettings.of(
        ConfigFactory.parseString(settings)
            .withFallback(ConfigFactory.defaultReference())
            .resolve());
  }

  @Test
  @DisplayName("heartbeat-wait must be positive or off")
  void heartbeatWaitIsPositiveOrOff() {
    assertThat(settingsWith("pekko-raft.node.heartbeat-wait = off").heartbeatWait()).isEmpty();
    assertThatThrownBy(() -> settingsWith("pekko-raft.node.heartbeat-wait = 0s"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("pekko-raft.node.heartbeat-wait");
  }

  @Test
  @DisplayName("heartbeat-wait must be at most half of a group's heartbeat interval")
  void rejectsTooLongHeartbeatWait() {
    assertThatCode(() -> settingsWith("").requireValidHeartbeatWait(Duration.ofMillis(50)))
        .doesNotThrowAnyException();
    var settings = settingsWith("pekko-raft.node.heartbeat-wait = 20ms");
    assertThatCode(() -> settings.requireValidHeartbeatWait(Duration.ofMillis(40)))
        .doesNotThrowAnyException();
    assertThatThrownBy(() -> settings.requireValidHeartbeatWait(Duration.ofMillis(39)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("half of pekko-raft.heartbeat-interval");
    assertThatCode(
            () ->
                settingsWith("pekko-raft.node.heartbeat-wait = off")
                    .requireValidHeartbeatWait(Duration.ofMillis(1)))
        .doesNotThrowAnyException();
  }
}
