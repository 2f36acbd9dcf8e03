package io.pekkoraft.javadsl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.typesafe.config.ConfigFactory;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RaftSettingsTest {
  private final ActorTestKit kit = ActorTestKit.create();

  @AfterAll
  void shutdown() {
    kit.shutdownTestKit();
  }

  private RaftSettings with(String overrides) {
    return RaftSettings.create(kit.system(), ConfigFactory.parseString(overrides));
  }

  @ParameterizedTest
  @CsvSource({
    "placement.allow-ephemeral-storage, off",
    "data-dir, /mnt/other",
    "temporary-data-dir, on",
    "memory-budget, 1 GiB",
    "node.tcp.max-frame-size, 64 MiB",
    "tls.certificate, node.pem"
  })
  @DisplayName("one group can't override a setting of the whole node, which it would not get")
  void settingOfNode(String key, String value) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> with(key + " = " + value))
        .withMessageContainingAll(key, "application.conf");
  }

  @Test
  @DisplayName("one group can override its own settings, and repeat the values of the node")
  void settingOfGroup() {
    var settings = with("client.timeout = 1m, reads.lease = on, memory-budget = auto");

    assertThat(settings.config().getDuration("client.timeout")).hasMinutes(1);
    assertThat(settings.config().getBoolean("reads.lease")).isTrue();
  }
}
