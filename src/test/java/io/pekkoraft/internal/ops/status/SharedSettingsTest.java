package io.pekkoraft.internal.ops.status;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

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
}
