package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.KeyedMachine;
import io.pekkoraft.Seeds;
import io.pekkoraft.WithoutLogging;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs {@link WatchScenarios} and {@link WatchChaos}. */
@Tag("simulated")
@ExtendWith(WithoutLogging.class)
@FullTier
class WatchSimulationTest {
  private static void overSeeds(LongConsumer scenario) {
    LongStream.rangeClosed(1, Seeds.count(2)).forEach(scenario);
  }

  @Test
  @DisplayName("a watcher gets the values of its keys at once, and no others")
  void selection() {
    overSeeds(WatchScenarios::selection);
  }

  @Test
  @DisplayName("a write sends nothing to 1000 idle watchers, whose positions still advance")
  void thousandIdleWatchers() {
    WatchScenarios.thousandIdleWatchers(1);
  }

  @Test
  @DisplayName("an idle watcher does not fall out of the buffer")
  void idleAmongManyKeys() {
    WatchScenarios.idleAmongManyKeys(1);
  }

  @Test
  @DisplayName("an overrun fails only the watchers whose values were discarded")
  void overrun() {
    overSeeds(WatchScenarios::overrun);
  }

  @Test
  @DisplayName("a value that is too large or unserializable fails only the watchers of its key")
  void lostValues() {
    overSeeds(WatchScenarios::lostValues);
  }

  @Test
  @DisplayName("a large deletion fails only a watcher that selects too much of it")
  void bigDelete() {
    WatchScenarios.bigDelete(1);
  }

  @Test
  @DisplayName("a watcher resumes behind the snapshots of all peers, after any restart")
  void restarts() {
    overSeeds(seed -> WatchScenarios.restarts(seed, KeyedMachine::new));
    overSeeds(seed -> WatchScenarios.restarts(seed, KeyedMachine.OnDisk::new));
  }

  @Test
  @DisplayName("a machine on disk keeps its values in its store, and not in its snapshots")
  void valuesInStore() {
    WatchScenarios.valuesInStore(1);
  }

  @Test
  @DisplayName("before an upgrade is finalized, a restart fails only a watcher that is behind")
  void beforeFinalization() {
    overSeeds(WatchScenarios::beforeFinalization);
  }

  @Test
  @DisplayName("under random faults, a watcher gets each value once, or an error that concerns it")
  void randomFaults() {
    assertThat(LongStream.rangeClosed(1, Seeds.count(12)).mapToInt(WatchChaos::run).sum())
        .isPositive();
  }
}
