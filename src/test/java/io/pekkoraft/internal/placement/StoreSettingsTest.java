package io.pekkoraft.internal.placement;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StoreSettingsTest {
  @ParameterizedTest
  @ValueSource(strings = {"-1", "0.3", "41"})
  @DisplayName("a threshold is refused if it is no percentage, or leaves no room for the copy")
  void splitAtPercent(String value) {
    var setting = "pekko-raft.event-store.regrouping.split-at-percent = " + value;
    var config = ConfigFactory.parseString(setting).withFallback(ConfigFactory.load());
    assertThatThrownBy(() -> StoreSettings.of(config)).hasMessageContainingAll(setting, "0 to 40");
  }
}
