package io.pekkoraft.internal.core.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class EntityTrafficTest {
  private final EntityTraffic traffic = new EntityTraffic(type -> (nanos, hasFailed) -> {});

  private CommandStatistics record(int commands, Duration latency, boolean hasFailed) {
    for (var i = 0; i < commands; i++) {
      traffic.of("Cart").record(latency.toNanos(), hasFailed);
    }
    return traffic.snapshot().get("Cart");
  }

  @Test
  @DisplayName("a quantile lies in the bucket of the true value")
  void quantiles() {
    record(98, Duration.ofMillis(3), false);
    var cart = record(2, Duration.ofSeconds(5), true);
    assertThat(cart.commands()).isEqualTo(100);
    assertThat(cart.failures()).isEqualTo(2);
    assertThat(cart.quantile(0.5).orElseThrow().toNanos()).isBetween(1L << 21, 1L << 22);
    assertThat(cart.quantile(0.99).orElseThrow().toNanos()).isBetween(1L << 32, 1L << 33);
    assertThat(CommandStatistics.NONE.quantile(0.5)).isEmpty();
  }

  @Test
  @DisplayName("the shortest and the longest latencies are counted")
  void extremes() {
    record(1, Duration.ZERO, false);
    assertThat(record(1, Duration.ofDays(1), false).buckets()).startsWith(1L).endsWith(1L);
  }

  @Test
  @DisplayName("a window is the difference of two readings, unless the counters were reset")
  void windows() {
    var earlier = record(3, Duration.ofMillis(1), true);
    var later = record(2, Duration.ofMillis(9), false);
    assertThat(later.since(earlier).commands()).isEqualTo(2);
    assertThat(later.since(earlier).plus(earlier)).isEqualTo(later);
    assertThat(earlier.since(later)).isEqualTo(earlier);
  }

  @Test
  @DisplayName("types beyond the limit share their counters")
  void manyTypes() {
    traffic.of("").record(1, false);
    for (var i = 1; i < EntityTraffic.MAX_TYPES + 7; i++) {
      traffic.of("Type" + i).record(1, false);
    }
    assertThat(traffic.snapshot()).hasSize(EntityTraffic.MAX_TYPES + 1).containsKey("(none)");
    assertThat(traffic.snapshot().get("(other)").commands()).isEqualTo(7);
  }
}
