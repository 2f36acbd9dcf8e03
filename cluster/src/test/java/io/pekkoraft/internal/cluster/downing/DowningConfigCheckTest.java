package io.pekkoraft.internal.cluster.downing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DowningConfigCheckTest {
  private static List<String> warnings(String setting) {
    return DowningConfigCheck.warnings(
        ConfigFactory.load(
            ConfigFactory.parseString("include \"pekko-raft-cluster\"\n" + setting)));
  }

  @Test
  @DisplayName("neither the includes nor another provider causes a warning")
  void defaults() {
    assertThat(warnings("")).isEmpty();
    assertThat(warnings("include \"pekko-raft-test\"")).isEmpty();
    assertThat(warnings("pekko.cluster.downing-provider-class = other")).isEmpty();
  }

  @Test
  @DisplayName("the lease that the guide on locks recommends causes no warning")
  void recommendedLease() throws IOException {
    var guide = Files.readString(Path.of("docs/raft/locks.md"));
    var settings = guide.split("```hocon")[1].split("```")[0];

    assertThat(settings).contains("use-lease");
    assertThat(warnings(settings)).isEmpty();
  }

  @ParameterizedTest
  @DisplayName("a setting that delays or prevents a failover is named in a warning")
  @CsvSource({
    "pekko.cluster.min-nr-of-members, 3",
    "pekko.cluster.role.app.min-nr-of-members, 2",
    "pekko.cluster.down-removal-margin, 20s",
    "pekko.cluster.leader-actions-interval, 1s",
    "pekko.cluster.sharding.use-lease, other",
    "pekko.cluster.singleton.use-lease, pekko-raft.lease",
    "pekko.cluster.sharding.coordinator-singleton.use-lease, pekko-raft.lease",
    "pekko.management.cluster.bootstrap.join-decider.class, other",
    "pekko-raft.node.unreachable-after, 3s",
    "pekko-raft.placement.replicas, 2"
  })
  void reported(String key, String value) {
    assertThat(warnings(key + " = " + value)).singleElement().asString().contains(key);
  }

  @ParameterizedTest
  @DisplayName("an unsafe or invalid setting is refused")
  @CsvSource({
    "pekko.cluster.run-coordinated-shutdown-when-down, off",
    "pekko.cluster.failure-detector.implementation-class, other",
    "pekko.cluster.downing-provider-class, \"\"",
    "pekko-raft.downing.lease, 1s",
    "pekko-raft.downing.stop-margin, -1s"
  })
  void refused(String key, String value) {
    assertThatThrownBy(() -> warnings(key + " = " + value))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(key);
  }
}
