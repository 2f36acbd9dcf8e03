package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("simulated")
@FullTier
class SimulationWithJournalTest {
  @Test
  @DisplayName("one seed gives the same run in another process, which uses the replicated journal")
  void deterministicOverProcesses() throws Exception {
    assertThat(SimulationTest.outputOfProcess("pekko-raft-persistence.conf"))
        .contains("hash " + SimulationTest.scenario(7).hash());
  }
}
