package io.pekkoraft.testkit;

import io.pekkoraft.Seeds;
import io.pekkoraft.Slow;
import io.pekkoraft.WithoutLogging;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Versions of a state machine in a simulated group. */
@Tag("simulated")
@ExtendWith(WithoutLogging.class)
@Slow
class VersionSimulationTest {
  private static void overSeeds(LongConsumer story) {
    LongStream.rangeClosed(1, Seeds.count(8)).forEach(story);
  }

  @Test
  @DisplayName("a version comes into effect when all members have it, also the learners")
  void rollingDeployment() {
    overSeeds(VersionStories::rollingDeployment);
  }

  @Test
  @DisplayName("a member that is down or was rolled back holds the version back")
  void rollbackBeforeRaise() {
    overSeeds(VersionStories::rollbackBeforeRaise);
  }

  @Test
  @DisplayName("a peer that is rolled back too late stops applying, says why, and does not lead")
  void rollbackAfterRaise() {
    overSeeds(VersionStories::rollbackAfterRaise);
  }

  @Test
  @DisplayName("a peer does not load its snapshot of a newer version, and says why")
  void rollbackWithNewerSnapshot() {
    overSeeds(VersionStories::rollbackWithNewerSnapshot);
  }

  @Test
  @DisplayName("an outdated peer with the longest log passes it on, and lets another peer lead")
  void outdatedPeerWithLongestLog() {
    overSeeds(VersionStories::outdatedPeerWithLongestLog);
  }

  @Test
  @DisplayName("a peer with an outdated state machine does not become a voter")
  void outdatedNewVoter() {
    overSeeds(VersionStories::outdatedNewVoter);
  }

  @Test
  @DisplayName("a new group applies its first command by the version of its founders")
  void newGroup() {
    overSeeds(VersionStories::newGroup);
  }
}
