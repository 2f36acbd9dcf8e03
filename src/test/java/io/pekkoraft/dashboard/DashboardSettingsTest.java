package io.pekkoraft.dashboard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DashboardSettingsTest {
  @ParameterizedTest
  @DisplayName("a setting out of range is rejected, and the error names it")
  @ValueSource(
      strings = {
        "frame-interval = 1ms",
        "messages-interval = 0s",
        "max-messages = 0",
        "log-entries = 0",
        "log-entries = 257",
        "max-pages = 0",
        "page-buffer = 1",
        "kept-events = 0"
      })
  void rejectsSettingOutOfRange(String setting) {
    var config =
        ConfigFactory.parseString("pekko-raft.dashboard." + setting)
            .withFallback(ConfigFactory.load());
    assertThatThrownBy(() -> DashboardSettings.create(config))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("pekko-raft.dashboard." + setting.split(" ")[0]);
  }

  @Test
  @DisplayName("the default settings are accepted")
  void acceptsDefaults() {
    assertThat(DashboardSettings.create(ConfigFactory.load()).maxPages()).isPositive();
  }
}
