package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.core.common.values.RecordJson;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** The archiver has a retention of 3 hours and a base interval of 1 hour. */
class PeriodsInEffectTest extends ArchiveFixture {
  PeriodsInEffectTest() {
    super(2);
  }

  private void configureOtherNode(Duration baseInterval, Duration retention) {
    var usual = ModelCluster.SETTINGS;
    var settings =
        new ArchiveSettings(
            "",
            usual.interval(),
            baseInterval,
            retention,
            usual.scrubInterval(),
            usual.machineInterval());
    cluster.members.stream()
        .filter(it -> !it.isArchiver())
        .forEach(it -> it.ownSettings = Optional.of(settings));
  }

  @Test
  @DisplayName("the longest retention of the nodes applies, until a day after it was last reported")
  void retention() {
    configureOtherNode(Duration.ofHours(1), Duration.ofDays(90));
    Instant first = writeAndArchive();
    cluster.runFor(Duration.ofHours(6));
    assertThat(eventsAt(first)).isOne();

    configureOtherNode(Duration.ofHours(1), Duration.ofHours(3));
    cluster.runFor(Duration.ofHours(1));
    assertThat(eventsAt(first)).isOne();

    cluster.pass(Duration.ofDays(1));
    cluster.runFor(Duration.ofHours(1));
    assertThatThrownBy(() -> eventsAt(first)).hasMessageContaining("retention");
  }

  @Test
  @DisplayName("the shortest base interval of the nodes applies")
  void baseInterval() {
    configureOtherNode(Duration.ofMinutes(10), Duration.ofHours(3));
    writeAndArchive();
    cluster.runFor(Duration.ofMinutes(50));
    assertThat(catalog().inventory().bases()).hasSizeGreaterThan(1);
  }

  @Test
  @DisplayName("the report of a node with version 0.4.0 has no periods")
  void formerReport() {
    var json =
        """
        {"location":"","mark":null,"place":"SAME","writer":null,"isWriting":false,"problem":null}
        """;
    assertThat(
            RecordJson.read(json.getBytes(StandardCharsets.UTF_8), ArchiveReport.class).periods())
        .isEmpty();
  }
}
