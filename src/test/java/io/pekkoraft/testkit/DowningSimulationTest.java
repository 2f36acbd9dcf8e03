package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Named.named;

import io.pekkoraft.Seeds;
import io.pekkoraft.Slow;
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

/** Runs the rules of the downing alone, which is fast enough for their rare cases. */
@Tag("simulated")
@Slow
class DowningSimulationTest {
  static Stream<Named<LongConsumer>> stories() {
    return Stream.of(
        named("a failed member is removed within seconds", DowningStories::failures),
        named("a member that never had a lease is removed", DowningStories::withoutFirstLease),
        named("without the shortcut, a firewall does no harm", DowningStories::firewall),
        named("successors learn an eviction first", DowningStories::uninformedSuccessor),
        named("a member that an operator downs is evicted", DowningStories::downedByOperator),
        named("three of five voters keep their leases", DowningStories::fiveVoters),
        named("one cut link ends one node", DowningStories::cutLink),
        named("harmless faults end no node", DowningStories::harmlessFaults));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("stories")
  @DisplayName("a story of downing holds with each seed")
  void holds(LongConsumer story) {
    LongStream.rangeClosed(1, Seeds.count(5)).forEach(story);
  }

  @Test
  @DisplayName("under random faults, two sides never both stay, and one cluster remains")
  void chaos() {

    var time = Duration.ZERO;
    var evictions = new TreeMap<Reason, Integer>();
    for (var seed = 1; seed <= Seeds.count(6); seed++) {
      var cluster = DowningStories.chaos(seed);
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
