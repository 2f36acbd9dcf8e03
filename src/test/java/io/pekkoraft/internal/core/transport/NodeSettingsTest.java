package io.pekkoraft.internal.core.transport;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class NodeSettingsTest {
  @Test
  @DisplayName("a heartbeat waits for at most half of its group's heartbeat interval")
  void rejectsTooShortHeartbeatInterval() {
    assertThatCode(() -> NodeSettings.requireSupportedHeartbeats(Duration.ofMillis(20)))
        .doesNotThrowAnyException();
    assertThatThrownBy(() -> NodeSettings.requireSupportedHeartbeats(Duration.ofMillis(19)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage(
            "pekko-raft.heartbeat-interval = 19ms: it must be at least 20ms for peers that"
                + " communicate over the network.");
  }
}
