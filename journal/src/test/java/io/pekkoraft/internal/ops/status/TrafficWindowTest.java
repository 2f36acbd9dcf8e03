package io.pekkoraft.internal.ops.status;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.internal.cluster.node.ClockStatus;
import io.pekkoraft.internal.core.group.CommandStatistics;
import io.pekkoraft.internal.ops.plugin.PluginUsage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class TrafficWindowTest {
  private static Map<String, CommandStatistics> counters(long commands, int bucket) {
    var buckets = new ArrayList<>(CommandStatistics.NONE.buckets());
    buckets.set(bucket, commands);
    return Map.of("Show", new CommandStatistics(0, 0, buckets));
  }

  private static long nanos(int seconds) {
    return Duration.ofSeconds(seconds).toNanos();
  }

  @Test
  @DisplayName("traffic that is older than 10 s does not count")
  void forgets() {
    var window = new TrafficWindow();
    for (var second = 0; second <= 20; second += 2) {
      window.sample(nanos(second), counters(second == 0 ? 0 : 5000, 0));
    }

    var recent = window.recent(nanos(22), counters(5030, 0));

    assertThat(TrafficWindow.sum(List.of(recent)).get(0).perSecond()).isEqualTo(3);
  }

  @Test
  @DisplayName("the rates of the nodes are added, and the quantiles are those of all commands")
  void sumsNodes() {
    var fast = new TrafficWindow.Recent(10, counters(900, 0));
    var slow =
        new NodeUsage(
            Optional.empty(),
            new TrafficWindow.Recent(5, counters(100, 14)),
            List.of(new PluginUsage.Query("all events", 1, 2)),
            false,
            Optional.of(new ClockStatus(ClockStatus.Fault.JUMPED, -5000, false)),
            List.of(),
            Optional.empty(),
            Optional.empty(),
            Optional.of(SharedSettings.of(ConfigFactory.defaultReference())),
            List.of(),
            Optional.empty(),
            Optional.empty());

    var sum = TrafficWindow.sum(List.of(fast, NodeUsage.decode(slow.encode()).traffic())).get(0);

    assertThat(sum.perSecond()).isEqualTo(110);
    assertThat(sum.median().orElseThrow()).isLessThan(Duration.ofMillis(1));
    assertThat(sum.p99().orElseThrow()).isGreaterThan(Duration.ofMillis(500));
  }
}
