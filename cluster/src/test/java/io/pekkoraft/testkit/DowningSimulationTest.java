package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Named.named;

import io.pekkoraft.FullTier;
import io.pekkoraft.Seeds;
import io.pekkoraft.internal.cluster.placement.plan.Eviction.Reason;
import java.time.Duration;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests the downing rules by running the {@link DowningScenarios}. The rest of the node is not
 * simulated, which makes the runs fast enough to reach rare cases.
 */
@Tag("simulated")
@FullTier
class DowningSimulationTest {
  static Stream<Named<LongConsumer>> scenarios() {
    return Stream.of(
        named("a failed member is removed within seconds", DowningScenarios::failedMember),
        named("trust in refusals shortens that wait", DowningScenarios::trustedRefusal),
        named(
            "a member that is downed early stays until it has stopped",
            DowningScenarios::downedEarly),
        named("a member that never had a lease is removed", DowningScenarios::withoutFirstLease),
        named("a firewall that rejects connections does no harm", DowningScenarios::firewall),
        named("successors learn an eviction first", DowningScenarios::uninformedSuccessor),
        named("a member that an operator downs is evicted", DowningScenarios::downedByOperator),
        named("three of five voters keep their leases", DowningScenarios::fiveVoters),
        named("one cut link ends one node", DowningScenarios::cutLink),
        named("harmless faults end no node", DowningScenarios::harmlessFaults));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("scenarios")
  @DisplayName("a scenario of downing holds with each seed")
  void holds(LongConsumer scenario) {
    LongStream.rangeClosed(1, Seeds.count(5)).forEach(scenario);
  }

  @Test
  @DisplayName("under random faults, two sides never both stay, and one cluster remains")
  void chaos() {

    var time = Duration.ZERO;
    var evictions = new TreeMap<Reason, Integer>();
    for (var seed = 1; seed <= Seeds.count(6); seed++) {
      var cluster = DowningScenarios.chaos(seed);
      time = time.plusNanos(cluster.world.now());
      cluster
          .committed
          .evictions()
          .forEach(eviction -> evictions.merge(eviction.reason(), 1, Integer::sum));
    }
    System.out.println("Evictions in " + time.toMinutes() + " virtual minutes: " + evictions);
    assertThat(evictions).isNotEmpty();
  }
}
