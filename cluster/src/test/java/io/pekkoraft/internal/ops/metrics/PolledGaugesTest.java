package io.pekkoraft.internal.ops.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.pekkoraft.internal.ops.metrics.PolledGauges.Row;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class PolledGaugesTest {
  @Test
  @DisplayName(
      "an update removes only the series that have ended, so that no scrape misses another")
  void update() {
    var registry = new SimpleMeterRegistry();
    var removed = new ArrayList<String>();
    registry.config().onMeterRemoved(meter -> removed.add(meter.getId().getTag("role")));
    var gauges = new PolledGauges(registry);

    gauges.set(
        RaftMeter.PEERS,
        List.of(new Row(Tags.of("role", "leader"), 1), new Row(Tags.of("role", "candidate"), 2)));
    gauges.set(RaftMeter.PEERS, List.of(new Row(Tags.of("role", "leader"), 3)));

    assertThat(removed).containsExactly("candidate");
    assertThat(registry.getMeters())
        .extracting(meter -> ((Gauge) meter).value())
        .containsExactly(3.0);
  }
}
