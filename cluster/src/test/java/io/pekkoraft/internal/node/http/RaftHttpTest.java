package io.pekkoraft.internal.node.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RaftHttpTest {
  @ParameterizedTest
  @CsvSource({"60s, 75", "10m, 600"})
  @DisplayName(
      "the idle timeout is raised to at least the timeout of a membership change plus 15 s")
  void idleTimeout(String configuredIdleTimeout, long expectedSeconds) {
    var config =
        ConfigFactory.parseString("pekko.http.server.idle-timeout = " + configuredIdleTimeout)
            .withFallback(ConfigFactory.load());
    assertThat(RaftHttp.settings(config).getTimeouts().idleTimeout().toSeconds())
        .isEqualTo(expectedSeconds);
  }
}
