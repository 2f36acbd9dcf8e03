package io.pekkoraft.internal.core.raft;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CountingMetrics;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import io.pekkoraft.javadsl.RaftGroup;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class RaftMetricsTest {
  private static final int REQUESTS = 10;
  private static final int QUORUM_SIZE = 2;

  private static ActorTestKit kitWithMetrics(String factoryClass) {
    return ActorTestKit.create(
        ConfigFactory.parseString("pekko-raft.monitoring.metrics = \"" + factoryClass + "\"")
            .withFallback(ConfigFactory.load("in-memory-long-timeouts.conf")));
  }

  @Test
  @DisplayName(
      "the metrics of the configured factory count the commands, reads, writes and elections of a"
          + " group")
  void counts() throws Exception {
    var kit = kitWithMetrics(CountingMetrics.class.getName());
    try {
      var group =
          RaftGroup.spawn(kit.system(), "counted", PeerId.setOf("p1", "p2", "p3"), SumMachine::new);
      for (var i = 0; i < REQUESTS; i++) {
        await(group.propose(new Add(1)));
        await(group.read(new Get()));
      }
      await(group.stop());

      var counters = CountingMetrics.countersOf("counted");
      assertThat(counters.proposed.sum()).isEqualTo(REQUESTS);
      assertThat(counters.read.sum()).isEqualTo(REQUESTS);
      assertThat(counters.elected.sum()).isPositive();
      assertThat(counters.applied.sum()).isGreaterThanOrEqualTo(REQUESTS);
      assertThat(counters.appended.sum()).isGreaterThanOrEqualTo(QUORUM_SIZE * REQUESTS);
      assertThat(counters.written.sum()).isGreaterThanOrEqualTo(REQUESTS);
      assertThat(counters.totalNanos.sum()).isPositive();
    } finally {
      kit.shutdownTestKit();
    }
  }

  @Test
  @DisplayName("if the configured class is not a factory, the error names the setting")
  void noFactory() {
    var kit = kitWithMetrics("java.lang.String");
    try {
      assertThatThrownBy(
              () -> RaftGroup.spawn(kit.system(), "uncounted", PeerId.setOf("p1"), SumMachine::new))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("pekko-raft.monitoring.metrics");
    } finally {
      kit.shutdownTestKit();
    }
  }
}
