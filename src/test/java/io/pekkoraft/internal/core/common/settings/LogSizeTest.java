package io.pekkoraft.internal.core.common.settings;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LogSizeTest {
  private static final Config DEFAULTS = ConfigFactory.defaultReference().getConfig("pekko-raft");

  @ParameterizedTest
  @CsvSource({"1, 1024, 2048", "4, 256, 512", "16, 64, 128", "1024, 64, 128"})
  @DisplayName("the groups of the event store share the node's sizes")
  void shared(int groups, long keptMib, long maxMib) {
    var snapshots = PeerSettings.create(LogSize.sharedAmong(groups, DEFAULTS)).snapshots();

    assertThat(snapshots.policy().keepBytes()).isEqualTo(keptMib << 20);
    assertThat(snapshots.maxLogBytes()).isEqualTo(maxMib << 20);
  }

  @Test
  @DisplayName("a configured size applies to each group")
  void configured() {
    var config = ConfigFactory.parseString("snapshots.keep-size = 1 KiB").withFallback(DEFAULTS);

    assertThat(LogSize.KEPT.bytes(LogSize.sharedAmong(4, config))).isEqualTo(1024);
  }
}
