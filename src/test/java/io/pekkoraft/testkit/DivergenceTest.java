package io.pekkoraft.testkit;

import io.pekkoraft.FullTier;
import io.pekkoraft.Seeds;
import io.pekkoraft.WithoutLogging;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@Tag("simulated")
@ExtendWith(WithoutLogging.class)
@FullTier
class DivergenceTest {
  private static void overSeeds(int inFullTier, LongConsumer scenario) {
    LongStream.rangeClosed(1, Math.max(2, Seeds.count(inFullTier))).forEach(scenario);
  }

  @Test
  @DisplayName("an outvoted leader neither leads nor answers until it is repaired")
  void outvotedLeader() {
    overSeeds(4, DivergenceScenarios::outvotedLeader);
  }

  @Test
  @DisplayName("a difference is found although the handlers never catch up with the commit index")
  void underLoad() {
    overSeeds(3, DivergenceScenarios::underLoad);
  }

  @Test
  @DisplayName("the explanation names the peer that gave results, not the one that compared states")
  void formerLeaderHasAnswered() {
    overSeeds(2, DivergenceScenarios::formerLeaderHasAnswered);
  }

  @Test
  @DisplayName("the group can be repaired from an outvoted peer, including a peer that is down")
  void rightMinority() {
    overSeeds(4, DivergenceScenarios::rightMinority);
  }

  @Test
  @DisplayName("without a majority, no peer answers, and each keeps its state through a restart")
  void noMajority() {
    overSeeds(4, DivergenceScenarios::noMajority);
  }

  @Test
  @DisplayName("a peer that crashes before it has stored its quarantine does not answer")
  void quarantineWithoutSnapshot() {
    overSeeds(4, DivergenceScenarios::quarantineWithoutSnapshot);
  }

  @Test
  @DisplayName(
      "a replay with a changed handler is not served, and the former release recovers the state")
  void changedHandlerOnAllPeers() {
    overSeeds(4, DivergenceScenarios::changedHandlerOnAllPeers);
  }

  @Test
  @DisplayName("a peer whose replay differs waits for a repair, while the others serve")
  void changedHandlerOnOnePeer() {
    overSeeds(4, DivergenceScenarios::changedHandlerOnOnePeer);
  }

  @Test
  @DisplayName(
      "under random faults, no outvoted state is served, and a repair restores the service")
  void chaos() {
    overSeeds(20, DivergenceScenarios::chaos);
  }
}
