package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.Seeds;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the persistence plugins by running persistent actors and queries on simulated nodes. The
 * scenarios are in {@link JournalScenarios} and {@link RefillScenarios}.
 */
@Tag("simulated")
@FullTier
class JournalSimulationTest {
  @Test
  @DisplayName("without faults, only an actor that competes with another fails")
  void withoutFaults() {
    JournalScenarios.withoutFaults(1);
  }

  @Test
  @DisplayName("transfers of leadership fail no command")
  void transfers() {
    JournalScenarios.transfers(1);
  }

  @Test
  @DisplayName("a refill goes on after an election, a power cut of either side, and flipped bits")
  void refill() {
    LongStream.rangeClosed(1, Seeds.count(1)).forEach(RefillScenarios::interrupted);
  }

  @Test
  @DisplayName("a deposed leader serves no outdated recovery")
  void deposedLeader() {
    JournalScenarios.deposedLeader(1);
  }

  @Test
  @DisplayName("a failed leader's member is downed within seconds, and only after it has stopped")
  void failover() {
    JournalScenarios.failover(1);
  }

  @Test
  @DisplayName("lost replies and elections fail no command")
  void lostReplies() {
    JournalScenarios.lostReplies(1);
  }

  @Test
  @DisplayName("after each kind of fault, actors and queries have all acknowledged writes once")
  void eachFault() {
    JournalScenarios.eachFault(1);
  }

  @Test
  @DisplayName("with skewed clocks, all readers see one order, and one node's writes keep theirs")
  void skewedClocks() {
    JournalScenarios.skewedClocks(1);
  }

  @Test
  @DisplayName("with one clock, no write precedes its cause, whichever nodes write them")
  void oneClock() {
    JournalScenarios.oneClock(1);
  }

  @Test
  @DisplayName("a run with random faults passes, and its seed replays it")
  void replays() {
    assertThat(JournalScenarios.chaos(2).hash()).isEqualTo(JournalScenarios.chaos(2).hash());
  }
}
