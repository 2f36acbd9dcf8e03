package io.pekkoraft.testkit;

import io.pekkoraft.FullTier;
import io.pekkoraft.Seeds;
import io.pekkoraft.WithoutLogging;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@Tag("simulated")
@FullTier
@ExtendWith(WithoutLogging.class)
class ApplyPaceSimulationTest {
  @Test
  @DisplayName("a follower applies the entries that it has collected, even if no message follows")
  void leaderFallsSilent() {
    LongStream.rangeClosed(1, Seeds.count(5)).forEach(ApplyPaceScenarios::leaderFallsSilent);
  }

  @Test
  @DisplayName("a read on a follower does not wait while the follower collects entries")
  void readArrives() {
    LongStream.rangeClosed(1, Seeds.count(5)).forEach(ApplyPaceScenarios::readArrives);
  }
}
