package io.pekkoraft.internal.ops.status;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SharedSettingsTest {
  private static SharedSettings erasingWithin(String time) {
    return SharedSettings.of(
        ConfigFactory.parseString("pekko-raft.event-store.erase-within = " + time)
            .withFallback(ConfigFactory.defaultReference()));
  }

  @Test
  @DisplayName("different values are a problem, and different spellings of one value are not")
  void difference() {
    var byNode = new TreeMap<>(Map.of("n1", erasingWithin("7d"), "n2", erasingWithin("168h")));
    assertThat(SharedSettings.problems(byNode)).isEmpty();

    byNode.put("n3", erasingWithin("1d"));
    assertThat(SharedSettings.problems(byNode))
        .singleElement()
        .asString()
        .contains("pekko-raft.event-store.erase-within is ", " on n3");
  }

  @Test
  @DisplayName("a node without the journal module differs in none of the journal's settings")
  void withoutJournalModule() {
    var without =
        SharedSettings.of(ConfigFactory.defaultReference().withoutPath("pekko-raft.event-store"));

    assertThat(
            SharedSettings.problems(
                new TreeMap<>(Map.of("n1", erasingWithin("7d"), "n2", without))))
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "downing.lease = 20s",
        "downing.stop-margin = 5s",
        "downing.trust-refused-connections = on",
        "reads.max-clock-drift = 0.2",
        "placement.role = data",
        "placement.lost-after = 1h",
        "node.tcp.max-frame-size = 1 GiB"
      })
  @DisplayName("a node whose downing, placement or frame size differs is reported")
  void otherSettings(String line) {
    var defaults = ConfigFactory.defaultReference();
    var changed = ConfigFactory.parseString("pekko-raft." + line).withFallback(defaults);
    var byNode =
        new TreeMap<>(Map.of("n1", SharedSettings.of(defaults), "n2", SharedSettings.of(changed)));

    assertThat(SharedSettings.problems(byNode))
        .singleElement()
        .asString()
        .contains(line.substring(0, line.indexOf(' ')));
  }
}
